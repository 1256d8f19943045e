-- 0011_states: the saved states that a quorum has certified, and the base.
--
-- Writing service: apm2-consensus. `manifest` is a state_manifest record, `state` its hash, and
-- `certificate` a state_certificate record.
--
-- A row counts only while `committed` has its block at its height: a restore or a repair may have
-- cut the ledger below it. The views show only rows that count.

-- The certified states that the node keeps as files.
CREATE TABLE state (
    height bigint PRIMARY KEY,
    block bytea NOT NULL,
    state bytea NOT NULL,
    manifest bytea NOT NULL,
    certificate bytea NOT NULL
);

-- The base: one certified state that is here completely, so that a node can start without its
-- files and without the blocks below. `debts` is the appendix that no certificate covers.
CREATE TABLE state_base (
    id smallint PRIMARY KEY CHECK (id = 1),
    height bigint NOT NULL,
    block bytea NOT NULL,
    state bytea NOT NULL,
    manifest bytea NOT NULL,
    certificate bytea NOT NULL,
    debts bytea NOT NULL
);

-- The pieces of the base, and those of the next one while it is copied.
CREATE TABLE state_piece (
    state bytea NOT NULL,
    number bigint NOT NULL,
    bytes bytea NOT NULL,
    PRIMARY KEY (state, number)
);
ALTER TABLE state_piece ALTER COLUMN bytes SET COMPRESSION lz4,
                        ALTER COLUMN bytes SET STATISTICS 0;

CREATE VIEW state_v1 AS
    SELECT s.height, s.block, s.state, s.manifest, s.certificate
    FROM state s JOIN committed c ON c.height = s.height AND c.block = s.block;

CREATE VIEW state_base_v1 AS
    SELECT s.height, s.block, s.state, s.manifest, s.certificate, s.debts
    FROM state_base s JOIN committed c ON c.height = s.height AND c.block = s.block;

CREATE VIEW state_piece_v1 AS SELECT state, number, bytes FROM state_piece;
