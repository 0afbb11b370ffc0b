-- CreateTable
CREATE TABLE "VersionFile" (
    "clusterId" TEXT NOT NULL,
    "kind" TEXT NOT NULL,
    "name" TEXT NOT NULL,
    "digest" TEXT NOT NULL,
    "contentSealed" TEXT NOT NULL,

    PRIMARY KEY ("clusterId", "kind", "name", "digest")
);

-- AlterTable
ALTER TABLE "Version" ADD COLUMN "filesJson" TEXT NOT NULL DEFAULT '[]';
