-- CreateTable
CREATE TABLE "UsageBlock" (
    "stepMinutes" INTEGER NOT NULL,
    "startMinute" INTEGER NOT NULL,
    "subject" TEXT NOT NULL,
    "content" TEXT NOT NULL,

    PRIMARY KEY ("stepMinutes", "startMinute", "subject")
);

-- CreateTable
CREATE TABLE "UsageMark" (
    "id" TEXT NOT NULL PRIMARY KEY,
    "kind" TEXT NOT NULL,
    "at" DATETIME NOT NULL,
    "serviceSubject" TEXT NOT NULL,
    "stackSubject" TEXT,
    "hostSubject" TEXT,
    "serviceName" TEXT NOT NULL,
    "image" TEXT
);

-- CreateIndex
CREATE INDEX "UsageMark_serviceSubject_idx" ON "UsageMark"("serviceSubject");

-- CreateIndex
CREATE INDEX "UsageMark_stackSubject_idx" ON "UsageMark"("stackSubject");

-- CreateIndex
CREATE INDEX "UsageMark_hostSubject_idx" ON "UsageMark"("hostSubject");

-- CreateIndex
CREATE INDEX "UsageMark_at_idx" ON "UsageMark"("at");
