-- The role, permissions and limits of each key, account and user become its only grant.

-- AlterTable
ALTER TABLE "Operation" ADD COLUMN "stack" TEXT;

-- RedefineTables
PRAGMA defer_foreign_keys=ON;
PRAGMA foreign_keys=OFF;
CREATE TABLE "new_Account" (
    "id" TEXT NOT NULL PRIMARY KEY,
    "name" TEXT NOT NULL,
    "grantsJson" TEXT NOT NULL,
    "passwordHash" TEXT NOT NULL,
    "passwordSetAt" DATETIME NOT NULL,
    "createdAt" DATETIME NOT NULL,
    "createdById" TEXT,
    "disabledAt" DATETIME
);
INSERT INTO "new_Account" ("createdAt", "createdById", "disabledAt", "id", "name", "passwordHash", "passwordSetAt", "grantsJson") SELECT "createdAt", "createdById", "disabledAt", "id", "name", "passwordHash", "passwordSetAt",
    '[{"role":"' || "role" || '","permissions":' || "permissionsJson" || ',"clusters":' || COALESCE("clustersJson", 'null')
    || ',"stacks":' || 'null}]'
FROM "Account";
DROP TABLE "Account";
ALTER TABLE "new_Account" RENAME TO "Account";
CREATE UNIQUE INDEX "Account_name_key" ON "Account"("name");
CREATE TABLE "new_ApiKey" (
    "id" TEXT NOT NULL PRIMARY KEY,
    "name" TEXT NOT NULL,
    "grantsJson" TEXT NOT NULL,
    "hash" TEXT NOT NULL,
    "createdAt" DATETIME NOT NULL,
    "createdById" TEXT,
    "expiresAt" DATETIME,
    "lastUsedAt" DATETIME,
    "revokedAt" DATETIME
);
INSERT INTO "new_ApiKey" ("createdAt", "createdById", "expiresAt", "hash", "id", "lastUsedAt", "name", "revokedAt", "grantsJson") SELECT "createdAt", "createdById", "expiresAt", "hash", "id", "lastUsedAt", "name", "revokedAt",
    '[{"role":"' || "role" || '","permissions":' || "permissionsJson" || ',"clusters":' || COALESCE("clustersJson", 'null')
    || ',"stacks":' || COALESCE("stacksJson" || ',"hasLegacyStackLimits":true,"mayUseFormerObjects":true', 'null') || '}]'
FROM "ApiKey";
DROP TABLE "ApiKey";
ALTER TABLE "new_ApiKey" RENAME TO "ApiKey";
CREATE TABLE "new_Person" (
    "id" TEXT NOT NULL PRIMARY KEY,
    "issuer" TEXT NOT NULL,
    "subject" TEXT NOT NULL,
    "name" TEXT NOT NULL,
    "grantsJson" TEXT NOT NULL,
    "expiresAt" DATETIME NOT NULL,
    "endedAt" DATETIME
);
INSERT INTO "new_Person" ("endedAt", "expiresAt", "id", "issuer", "name", "subject", "grantsJson") SELECT "endedAt", "expiresAt", "id", "issuer", "name", "subject",
    '[{"role":"' || "role" || '","permissions":' || "permissionsJson" || ',"clusters":' || COALESCE("clustersJson", 'null')
    || ',"stacks":' || 'null}]'
FROM "Person";
DROP TABLE "Person";
ALTER TABLE "new_Person" RENAME TO "Person";
PRAGMA foreign_keys=ON;
PRAGMA defer_foreign_keys=OFF;

-- CreateIndex
CREATE INDEX "Operation_stack_id_idx" ON "Operation"("stack", "id");
