-- AlterTable
ALTER TABLE "Webhook" ADD COLUMN     "channelJson" TEXT COLLATE "C";

-- CreateTable
CREATE TABLE "Incident" (
    "problemId" TEXT COLLATE "C" NOT NULL,
    "id" TEXT COLLATE "C" NOT NULL,
    "problemJson" TEXT COLLATE "C" NOT NULL,
    "sentJson" TEXT COLLATE "C" NOT NULL,
    "clearedAt" TIMESTAMP(3),

    CONSTRAINT "Incident_pkey" PRIMARY KEY ("problemId")
);

-- CreateTable
CREATE TABLE "Silence" (
    "id" TEXT COLLATE "C" NOT NULL,
    "kind" TEXT COLLATE "C" NOT NULL,
    "subjectId" TEXT COLLATE "C" NOT NULL,
    "subjectName" TEXT COLLATE "C" NOT NULL,
    "clusterId" TEXT COLLATE "C",
    "maxSeverity" TEXT COLLATE "C" NOT NULL,
    "until" TIMESTAMP(3) NOT NULL,
    "reason" TEXT COLLATE "C" NOT NULL,
    "createdBy" TEXT COLLATE "C" NOT NULL,
    "createdAt" TIMESTAMP(3) NOT NULL,

    CONSTRAINT "Silence_pkey" PRIMARY KEY ("id")
);
