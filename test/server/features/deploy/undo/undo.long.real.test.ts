// Runs undo.test.ts on real engines.
import './undo.test.ts';
