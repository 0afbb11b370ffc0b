-- CreateTable
CREATE TABLE "SwarmObject" (
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "kind" TEXT COLLATE "C" NOT NULL,
    "id" TEXT COLLATE "C" NOT NULL,
    "seenJson" TEXT COLLATE "C" NOT NULL,

    PRIMARY KEY ("clusterId", "kind", "id")
);

-- CreateTable
CREATE TABLE "ObjectSight" (
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "kind" TEXT COLLATE "C" NOT NULL,
    "at" TIMESTAMP(3) NOT NULL,

    PRIMARY KEY ("clusterId", "kind")
);
