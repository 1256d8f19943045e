-- 0007_conflicts: what apm2-anti-entropy needs to notice observations that conflict.
--
-- Writing service: apm2-anti-entropy.
--
-- Hashes, cut to 63 bits (common/pure/fold/fold.h): of the object that a record is about, of the
-- record or object that it replaces, of its content, and of its own name, by which others replace
-- it. Two records that replace the same one by different content conflict: neither author knew of
-- the other's. NULL: no conflict is possible.
-- `place`: the record with the highest one is an object's last.
ALTER TABLE feed_record
    ADD COLUMN object bigint,
    ADD COLUMN place bigint,
    ADD COLUMN replaces bigint,
    ADD COLUMN content bigint,
    ADD COLUMN name bigint;
CREATE INDEX feed_record_object ON feed_record (object, place, hlc) WHERE object IS NOT NULL;
CREATE INDEX feed_record_replaces ON feed_record (replaces, content) WHERE replaces IS NOT NULL;
CREATE INDEX feed_record_name ON feed_record (name) WHERE name IS NOT NULL;
