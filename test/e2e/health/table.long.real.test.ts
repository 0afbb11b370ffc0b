// Runs the table of faults on real engines, and prints the time to each first event and the steps that were followed.
import { describeHealthTable } from './table.ts';

describeHealthTable();
