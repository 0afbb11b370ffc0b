// The same on real engines.
import './undo.test.ts';
