-- CreateTable
CREATE TABLE "Webhook" (
    "id" TEXT COLLATE "C" NOT NULL PRIMARY KEY,
    "name" TEXT COLLATE "C" NOT NULL,
    "urlSealed" TEXT COLLATE "C" NOT NULL,
    "host" TEXT COLLATE "C" NOT NULL,
    "secretsJson" TEXT COLLATE "C" NOT NULL,
    "alarmsJson" TEXT COLLATE "C" NOT NULL,
    "clustersJson" TEXT COLLATE "C",
    "createdAt" TIMESTAMP(3) NOT NULL,
    "createdById" TEXT COLLATE "C" NOT NULL,
    "disabledAt" TIMESTAMP(3),
    "disabledReason" TEXT COLLATE "C",
    "failingSince" TIMESTAMP(3)
);

-- CreateTable
CREATE TABLE "WebhookDelivery" (
    "id" TEXT COLLATE "C" NOT NULL PRIMARY KEY,
    "webhookId" TEXT COLLATE "C" NOT NULL,
    "type" TEXT COLLATE "C" NOT NULL,
    "clusterId" TEXT COLLATE "C",
    "body" TEXT COLLATE "C" NOT NULL,
    "state" TEXT COLLATE "C" NOT NULL,
    "tries" BIGINT NOT NULL,
    "attemptsJson" TEXT COLLATE "C" NOT NULL,
    "createdAt" TIMESTAMP(3) NOT NULL,
    "nextAttemptAt" TIMESTAMP(3),
    "endedAt" TIMESTAMP(3)
);

-- CreateTable
CREATE TABLE "AlarmCondition" (
    "id" TEXT COLLATE "C" NOT NULL PRIMARY KEY,
    "kind" TEXT COLLATE "C" NOT NULL,
    "subjectId" TEXT COLLATE "C" NOT NULL,
    "clusterId" TEXT COLLATE "C",
    "since" TIMESTAMP(3) NOT NULL,
    "toldAt" TIMESTAMP(3),
    "toldJson" TEXT COLLATE "C" NOT NULL
);

-- CreateIndex
CREATE UNIQUE INDEX "Webhook_name_key" ON "Webhook"("name");

-- CreateIndex
CREATE INDEX "WebhookDelivery_webhookId_id_idx" ON "WebhookDelivery"("webhookId", "id");

-- CreateIndex
CREATE INDEX "WebhookDelivery_webhookId_state_nextAttemptAt_idx" ON "WebhookDelivery"("webhookId", "state", "nextAttemptAt");

-- CreateIndex
CREATE INDEX "WebhookDelivery_state_endedAt_idx" ON "WebhookDelivery"("state", "endedAt");

-- CreateIndex
CREATE UNIQUE INDEX "AlarmCondition_kind_subjectId_key" ON "AlarmCondition"("kind", "subjectId");
