-- 0016_observations: the merged state of observations, its anchors, and retention.
--
-- Writing service: apm2-anti-entropy, except that an import of a backup fills feed_import.
CREATE INDEX feed_record_kind ON feed_record (kind, arrival);
CREATE INDEX feed_record_key ON feed_record (key, arrival);

-- Reports can be large. Where the service does not own the table, autovacuum has to make the room
-- of dropped history reusable.
ALTER TABLE feed_record ALTER COLUMN record SET COMPRESSION lz4,
    SET (autovacuum_vacuum_scale_factor = 0.05, toast.autovacuum_vacuum_scale_factor = 0.05);

-- `standing` is 0 for an open feed, 1 if an anchor has closed it, and 2 if one has retired it.
ALTER TABLE feed ADD COLUMN standing bigint NOT NULL DEFAULT 0;

-- A head at which an anchor has cut its feed has the tree's edge there. A feed's floor is always
-- such a head.
ALTER TABLE feed_head ADD COLUMN frontier bytea, ADD COLUMN anchored_ms bigint;
CREATE INDEX feed_head_anchored ON feed_head (feed, size) WHERE anchored_ms IS NOT NULL;

-- The entries of common/pure/observe/entry.h. Layer 3 is the anchored state. Layer 1 holds what
-- later records have changed in it, and layer 2 what the next anchor would change. In these two,
-- an empty entry stands for a deletion. The service fills the table from the records.
CREATE TABLE feed_state (
    key bytea NOT NULL,
    layer bigint NOT NULL,
    bucket bigint NOT NULL,
    leaf bytea NOT NULL,
    entry bytea NOT NULL,
    PRIMARY KEY (key, layer)
) WITH (fillfactor = 70);
CREATE INDEX feed_state_bucket ON feed_state (bucket, key, layer) WHERE layer > 1;
CREATE INDEX feed_state_layer ON feed_state (layer) WHERE layer < 3;

-- Single values: the anchored state's 'manifest', and the arrival up to which history is 'dropped'.
CREATE TABLE feed_note (name text PRIMARY KEY, number bigint NOT NULL, bytes bytea NOT NULL);

-- Values that lost a conflict. `branch` is feed_record.name for a node's record, and otherwise a
-- mark of the object and the author.
CREATE TABLE feed_conflict (
    branch bigint PRIMARY KEY,
    object bytea NOT NULL,
    lost_ms bigint NOT NULL,
    entry bytea NOT NULL
);
CREATE INDEX feed_conflict_object ON feed_conflict (object, branch);
CREATE INDEX feed_conflict_time ON feed_conflict (lost_ms);

-- Two signed heads of one feed that belong to different histories.
CREATE TABLE feed_fork (
    feed bytea PRIMARY KEY,
    found_ms bigint NOT NULL,
    ours bytea NOT NULL,
    theirs bytea NOT NULL
);

-- Messages from a backup, which the service checks like a peer's, and then deletes.
CREATE TABLE feed_import (number bigint PRIMARY KEY, message bytea NOT NULL);

CREATE VIEW feed_manifest_v1 AS SELECT number, bytes FROM feed_note WHERE name = 'manifest';
CREATE VIEW feed_entry_v1 AS SELECT bucket, key, entry FROM feed_state WHERE layer = 3;
CREATE VIEW feed_head_v1 AS SELECT feed, size, head FROM feed_head;
