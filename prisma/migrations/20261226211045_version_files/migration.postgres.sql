-- AlterTable
ALTER TABLE "Version" ADD COLUMN     "filesJson" TEXT COLLATE "C" NOT NULL DEFAULT '[]';

-- CreateTable
CREATE TABLE "VersionFile" (
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "kind" TEXT COLLATE "C" NOT NULL,
    "name" TEXT COLLATE "C" NOT NULL,
    "digest" TEXT COLLATE "C" NOT NULL,
    "contentSealed" TEXT COLLATE "C" NOT NULL,

    CONSTRAINT "VersionFile_pkey" PRIMARY KEY ("clusterId","kind","name","digest")
);
