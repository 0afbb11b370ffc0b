// Runs outage.long.test.ts on real engines.
import './outage.long.test.ts';
