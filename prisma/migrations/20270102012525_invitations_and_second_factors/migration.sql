-- RedefineTables
PRAGMA defer_foreign_keys=ON;
PRAGMA foreign_keys=OFF;
CREATE TABLE "new_Account" (
    "id" TEXT NOT NULL PRIMARY KEY,
    "name" TEXT NOT NULL,
    "grantsJson" TEXT NOT NULL,
    "passwordHash" TEXT,
    "passwordSetAt" DATETIME NOT NULL,
    "createdAt" DATETIME NOT NULL,
    "createdById" TEXT,
    "disabledAt" DATETIME,
    "invitationHash" TEXT,
    "invitationIssuerJson" TEXT,
    "invitationExpiresAt" DATETIME,
    "totpSecretSealed" TEXT,
    "totpAddedAt" DATETIME,
    "totpLastStep" INTEGER NOT NULL DEFAULT 0,
    "totpFailures" INTEGER NOT NULL DEFAULT 0,
    "totpFailedAt" DATETIME
);
INSERT INTO "new_Account" ("createdAt", "createdById", "disabledAt", "grantsJson", "id", "name", "passwordHash", "passwordSetAt") SELECT "createdAt", "createdById", "disabledAt", "grantsJson", "id", "name", "passwordHash", "passwordSetAt" FROM "Account";
DROP TABLE "Account";
ALTER TABLE "new_Account" RENAME TO "Account";
CREATE UNIQUE INDEX "Account_name_key" ON "Account"("name");
PRAGMA foreign_keys=ON;
PRAGMA defer_foreign_keys=OFF;
