// The same on real engines.
import './problems.test.ts';
