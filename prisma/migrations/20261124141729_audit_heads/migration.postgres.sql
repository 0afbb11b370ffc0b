-- CreateTable
CREATE TABLE "AuditHead" (
    "generation" TEXT COLLATE "C" NOT NULL,
    "seq" BIGINT NOT NULL,
    "hash" TEXT COLLATE "C" NOT NULL,
    "at" TIMESTAMP(3) NOT NULL,
    "signature" TEXT COLLATE "C" NOT NULL,

    PRIMARY KEY ("generation", "seq")
);

-- CreateTable
CREATE TABLE "AuditContradiction" (
    "hostId" TEXT COLLATE "C" NOT NULL,
    "generation" TEXT COLLATE "C" NOT NULL,
    "seq" BIGINT NOT NULL,
    "heldJson" TEXT COLLATE "C" NOT NULL,
    "hash" TEXT COLLATE "C",
    "at" TIMESTAMP(3) NOT NULL,

    PRIMARY KEY ("hostId", "generation", "seq")
);

-- CreateIndex
CREATE INDEX "AuditHead_at_idx" ON "AuditHead"("at");
