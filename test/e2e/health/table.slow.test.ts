// Runs the table of faults on simulated engines.
import { describeHealthTable } from './table.ts';

describeHealthTable();
