-- CreateTable
CREATE TABLE "EventBlock" (
    "lastSeq" INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT,
    "firstSeq" INTEGER NOT NULL,
    "topic" TEXT NOT NULL,
    "subjectIds" TEXT NOT NULL,
    "content" TEXT NOT NULL
);

-- CreateIndex
CREATE INDEX "EventBlock_topic_lastSeq_idx" ON "EventBlock"("topic", "lastSeq");
