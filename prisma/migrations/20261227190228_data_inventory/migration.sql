-- CreateTable
CREATE TABLE "DataRecord" (
    "id" TEXT NOT NULL PRIMARY KEY,
    "clusterId" TEXT NOT NULL,
    "serviceId" TEXT,
    "detailsJson" TEXT NOT NULL
);

-- Each home becomes a record, with an id that sorts before new ones. The server adds the host and the service's name.
INSERT INTO "DataRecord" ("id", "clusterId", "serviceId", "detailsJson")
SELECT '0-' || "clusterId" || '-' || "serviceId" || '-' || home.key, "clusterId", "serviceId", home.value
FROM "ServiceData", json_each("homesJson") AS home;

-- DropTable
DROP TABLE "ServiceData";
