-- 0012_floor: what apm2-consensus needs to drop old blocks.
--
-- Writing service: apm2-consensus. All others read the view.

-- Where the ledger stood after some blocks, a few MiB apart: `anchor` is an anchor record
-- (common/pure/ledger/anchor.h). The floor moves to one of them without reading a block.
CREATE TABLE ledger_anchor (
    height bigint PRIMARY KEY,
    anchor bytea NOT NULL
);
ALTER TABLE ledger_anchor ALTER COLUMN anchor SET STATISTICS 0;

-- The blocks up to `height` are pruned, whether their rows are deleted yet or not. No row: the
-- ledger begins at genesis. The row of `committed` at that height stays, perhaps without its body,
-- and so does each namespace's newest row of `segment`.
CREATE TABLE ledger_floor (
    id smallint PRIMARY KEY CHECK (id = 1),
    height bigint NOT NULL,
    anchor bytea NOT NULL
);

-- Always one row. Height 0 and no anchor: nothing is pruned.
CREATE VIEW floor_v1 AS
    SELECT coalesce(f.height, 0) AS height, f.anchor
    FROM (VALUES (1)) AS one (id) LEFT JOIN ledger_floor f ON f.id = one.id;

-- Only a table's owner may vacuum it. Where consensus is not the owner, autovacuum has to make the
-- room of deleted rows reusable before the table has grown by its default of a fifth.
ALTER TABLE block SET (autovacuum_vacuum_scale_factor = 0.05,
                       toast.autovacuum_vacuum_scale_factor = 0.05);
ALTER TABLE committed SET (autovacuum_vacuum_scale_factor = 0.05,
                           toast.autovacuum_vacuum_scale_factor = 0.05);
ALTER TABLE segment SET (autovacuum_vacuum_scale_factor = 0.05);
ALTER TABLE bundle_index SET (autovacuum_vacuum_scale_factor = 0.05);
