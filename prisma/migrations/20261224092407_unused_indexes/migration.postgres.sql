-- DropIndex
DROP INDEX "Command_hostId_state_idx";

-- DropIndex
DROP INDEX "Expectation_operationId_idx";

-- DropIndex
DROP INDEX "Operation_endedAt_idx";
