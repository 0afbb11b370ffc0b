-- AlterTable
ALTER TABLE "Repository" ADD COLUMN "createdById" TEXT;

-- The audit log has the creators, unless their records were moved to sealed files.
UPDATE "Repository" SET "createdById" = r."actorId"
FROM "AuditTarget" t JOIN "AuditRecord" r ON r."seq" = t."seq"
WHERE t."targetId" = "Repository"."id" AND r."action" = 'addRepository';
