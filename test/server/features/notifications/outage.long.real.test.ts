// Runs outage.test.ts on real engines.
import './outage.test.ts';
