// Runs problems.test.ts on real engines.
import './problems.test.ts';
