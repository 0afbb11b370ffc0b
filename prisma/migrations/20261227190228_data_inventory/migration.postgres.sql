-- CreateTable
CREATE TABLE "DataRecord" (
    "id" TEXT COLLATE "C" NOT NULL,
    "clusterId" TEXT COLLATE "C" NOT NULL,
    "serviceId" TEXT COLLATE "C",
    "detailsJson" TEXT COLLATE "C" NOT NULL,

    CONSTRAINT "DataRecord_pkey" PRIMARY KEY ("id")
);

-- Each home becomes a record, with an id that sorts before new ones. The server adds the host and the service's name.
INSERT INTO "DataRecord" ("id", "clusterId", "serviceId", "detailsJson")
SELECT '0-' || "clusterId" || '-' || "serviceId" || '-' || home.ordinal, "clusterId", "serviceId", home.value::text
FROM "ServiceData", json_array_elements("homesJson"::json) WITH ORDINALITY AS home(value, ordinal);

-- DropTable
DROP TABLE "ServiceData";
