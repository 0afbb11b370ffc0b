-- AlterTable
ALTER TABLE "Enrolment" ADD COLUMN     "revokedAt" TIMESTAMP(3);

-- AlterTable
ALTER TABLE "Host" ADD COLUMN     "enrolmentId" TEXT COLLATE "C";

-- An enrolment has stored only its last host.
UPDATE "Host" SET "enrolmentId" = e."id" FROM "Enrolment" e WHERE e."hostId" = "Host"."id";

-- The audit log has the others, unless their records were moved to sealed files.
UPDATE "Host" SET "enrolmentId" = e."targetId"
FROM "AuditRecord" r JOIN "AuditTarget" e ON e."seq" = r."seq" AND e."kind" = 'ENROLMENT'
WHERE "Host"."enrolmentId" IS NULL AND r."action" = 'enrolHost' AND r."actorId" = "Host"."id";
