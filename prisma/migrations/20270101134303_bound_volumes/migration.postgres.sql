-- CreateTable
CREATE TABLE "BoundVolume" (
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "stack" TEXT COLLATE "C" NOT NULL,
    "name" TEXT COLLATE "C" NOT NULL,
    "optionsDigest" TEXT COLLATE "C" NOT NULL,

    CONSTRAINT "BoundVolume_pkey" PRIMARY KEY ("clusterId","stack","name","optionsDigest")
);
