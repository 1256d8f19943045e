-- 0015_names: which blocks have records about a name (common/pure/stream/name_run.h).
--
-- Writing service: apm2-consensus, which is also the only reader. It builds missing rows anew from
-- the blocks, so the table may be emptied while it is stopped.
--
-- A run covers the blocks from `first_height` to `height`, and has a row for every bucket. It
-- counts only while `committed` has `block` at `height`: a restore or a repair may have replaced
-- the ledger.
CREATE TABLE name_index (
    height bigint NOT NULL,
    bucket bigint NOT NULL,
    first_height bigint NOT NULL,
    block bytea NOT NULL,
    postings bytea NOT NULL,
    PRIMARY KEY (height, bucket)
) WITH (toast_tuple_target = 8160);
ALTER TABLE name_index ALTER COLUMN postings SET STORAGE EXTERNAL,
                       ALTER COLUMN postings SET STATISTICS 0;
