-- CreateTable
CREATE TABLE "AuditBlock" (
    "seq" INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT,
    "minAt" DATETIME NOT NULL,
    "maxAt" DATETIME NOT NULL,
    CONSTRAINT "AuditBlock_seq_fkey" FOREIGN KEY ("seq") REFERENCES "AuditRecord" ("seq") ON DELETE CASCADE ON UPDATE CASCADE
);

-- Adds the full blocks of the existing records.
INSERT INTO "AuditBlock" ("seq", "minAt", "maxAt")
SELECT max("seq"), min("at"), max("at") FROM "AuditRecord"
GROUP BY ("seq" - 1) / 1000 HAVING max("seq") % 1000 = 0;
