-- AlterTable
ALTER TABLE "Webhook" ADD COLUMN "channelJson" TEXT;

-- CreateTable
CREATE TABLE "Incident" (
    "problemId" TEXT NOT NULL PRIMARY KEY,
    "id" TEXT NOT NULL,
    "problemJson" TEXT NOT NULL,
    "sentJson" TEXT NOT NULL,
    "clearedAt" DATETIME
);

-- CreateTable
CREATE TABLE "Silence" (
    "id" TEXT NOT NULL PRIMARY KEY,
    "kind" TEXT NOT NULL,
    "subjectId" TEXT NOT NULL,
    "subjectName" TEXT NOT NULL,
    "clusterId" TEXT,
    "maxSeverity" TEXT NOT NULL,
    "until" DATETIME NOT NULL,
    "reason" TEXT NOT NULL,
    "createdBy" TEXT NOT NULL,
    "createdAt" DATETIME NOT NULL
);
