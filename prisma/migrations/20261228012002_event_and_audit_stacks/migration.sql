-- AlterTable
ALTER TABLE "Event" ADD COLUMN "stack" TEXT;

-- AlterTable
ALTER TABLE "Silence" ADD COLUMN "stack" TEXT;

-- CreateTable
CREATE TABLE "AuditStack" (
    "seq" INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT,
    "stack" TEXT NOT NULL,
    CONSTRAINT "AuditStack_seq_fkey" FOREIGN KEY ("seq") REFERENCES "AuditRecord" ("seq") ON DELETE CASCADE ON UPDATE CASCADE
);

-- CreateIndex
CREATE INDEX "AuditStack_stack_seq_idx" ON "AuditStack"("stack", "seq");

-- A silence of a stack belongs to that stack.
UPDATE "Silence" SET "stack" = "subjectId" WHERE "kind" = 'STACK';
