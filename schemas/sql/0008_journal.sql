-- 0008_journal: what apm2-consensus needs to know about the owner before it.
--
-- Writing service: apm2-consensus.
--
-- The journal of the last owner, which may go on for a moment without the database. Whoever has
-- this journal open knows that it is gone. NULL: the last owner had none.
ALTER TABLE fence ADD COLUMN journal bytea;
