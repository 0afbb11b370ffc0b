-- AlterTable
ALTER TABLE "Account" ADD COLUMN     "invitationExpiresAt" TIMESTAMP(3),
ADD COLUMN     "invitationHash" TEXT COLLATE "C",
ADD COLUMN     "invitationIssuerJson" TEXT COLLATE "C",
ADD COLUMN     "totpAddedAt" TIMESTAMP(3),
ADD COLUMN     "totpFailedAt" TIMESTAMP(3),
ADD COLUMN     "totpFailures" BIGINT NOT NULL DEFAULT 0,
ADD COLUMN     "totpLastStep" BIGINT NOT NULL DEFAULT 0,
ADD COLUMN     "totpSecretSealed" TEXT COLLATE "C",
ALTER COLUMN "passwordHash" DROP NOT NULL;
