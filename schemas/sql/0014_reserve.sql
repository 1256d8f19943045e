-- 0014_reserve: room that apm2-consensus holds, so that it can prune when the disk is full.
--
-- Writing service: apm2-consensus. Nobody reads it.
--
-- Without an index or a TOAST table, emptying it needs no new page. Each row takes a page.
-- It is unlogged, so it costs no log, and a server that a full disk has stopped empties it as it
-- starts.
CREATE UNLOGGED TABLE disk_reserve (
    filler char(450) NOT NULL
) WITH (fillfactor = 10, autovacuum_enabled = false);
