-- CreateTable
CREATE TABLE "UsageBlock" (
    "stepMinutes" BIGINT NOT NULL,
    "startMinute" BIGINT NOT NULL,
    "subject" TEXT COLLATE "C" NOT NULL,
    "content" TEXT COLLATE "C" NOT NULL,

    CONSTRAINT "UsageBlock_pkey" PRIMARY KEY ("stepMinutes","startMinute","subject")
);

-- CreateTable
CREATE TABLE "UsageMark" (
    "id" TEXT COLLATE "C" NOT NULL,
    "kind" TEXT COLLATE "C" NOT NULL,
    "at" TIMESTAMP(3) NOT NULL,
    "serviceSubject" TEXT COLLATE "C" NOT NULL,
    "stackSubject" TEXT COLLATE "C",
    "hostSubject" TEXT COLLATE "C",
    "serviceName" TEXT COLLATE "C" NOT NULL,
    "image" TEXT COLLATE "C",

    CONSTRAINT "UsageMark_pkey" PRIMARY KEY ("id")
);

-- CreateIndex
CREATE INDEX "UsageMark_at_idx" ON "UsageMark"("at");

-- CreateIndex
CREATE INDEX "UsageMark_hostSubject_idx" ON "UsageMark"("hostSubject");

-- CreateIndex
CREATE INDEX "UsageMark_stackSubject_idx" ON "UsageMark"("stackSubject");

-- CreateIndex
CREATE INDEX "UsageMark_serviceSubject_idx" ON "UsageMark"("serviceSubject");
