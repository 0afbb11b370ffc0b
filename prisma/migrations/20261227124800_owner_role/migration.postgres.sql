-- Role columns can now contain OWNER, which earlier versions cannot read. No table changes: this migration makes
-- the server keep a copy of the database, and makes earlier versions refuse it.
SELECT 1;
