-- The role, permissions and limits of each key, account and user become its only grant.

ALTER TABLE "Account" ADD COLUMN "grantsJson" TEXT COLLATE "C";
UPDATE "Account" SET "grantsJson" =
    '[{"role":"' || "role" || '","permissions":' || "permissionsJson" || ',"clusters":' || COALESCE("clustersJson", 'null')
    || ',"stacks":' || 'null}]';
ALTER TABLE "Account" ALTER COLUMN "grantsJson" SET NOT NULL,
DROP COLUMN "clustersJson",
DROP COLUMN "permissionsJson",
DROP COLUMN "role";

ALTER TABLE "ApiKey" ADD COLUMN "grantsJson" TEXT COLLATE "C";
UPDATE "ApiKey" SET "grantsJson" =
    '[{"role":"' || "role" || '","permissions":' || "permissionsJson" || ',"clusters":' || COALESCE("clustersJson", 'null')
    || ',"stacks":' || COALESCE("stacksJson" || ',"hasLegacyStackLimits":true,"mayUseFormerObjects":true', 'null') || '}]';
ALTER TABLE "ApiKey" ALTER COLUMN "grantsJson" SET NOT NULL,
DROP COLUMN "clustersJson",
DROP COLUMN "permissionsJson",
DROP COLUMN "stacksJson",
DROP COLUMN "role";

ALTER TABLE "Person" ADD COLUMN "grantsJson" TEXT COLLATE "C";
UPDATE "Person" SET "grantsJson" =
    '[{"role":"' || "role" || '","permissions":' || "permissionsJson" || ',"clusters":' || COALESCE("clustersJson", 'null')
    || ',"stacks":' || 'null}]';
ALTER TABLE "Person" ALTER COLUMN "grantsJson" SET NOT NULL,
DROP COLUMN "clustersJson",
DROP COLUMN "permissionsJson",
DROP COLUMN "role";

ALTER TABLE "Operation" ADD COLUMN "stack" TEXT COLLATE "C";
CREATE INDEX "Operation_stack_id_idx" ON "Operation"("stack", "id");
