-- CreateTable
CREATE TABLE "SealedFile" (
    "file" TEXT COLLATE "C" NOT NULL PRIMARY KEY,
    "content" TEXT COLLATE "C" NOT NULL
);
