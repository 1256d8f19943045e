-- Who may touch what; run by every `apm2 db migrate` where the roles exist.
-- apm2_consensus logs in as, or is granted to, the writing service's user;
-- apm2_read is for everybody else.
DO $$ BEGIN
    -- The tables may be in a schema of their owner's, which is closed to others at first.
    IF NOT has_schema_privilege('public', current_schema(), 'USAGE')
       AND has_schema_privilege(current_schema(), 'USAGE WITH GRANT OPTION') THEN
        EXECUTE format('GRANT USAGE ON SCHEMA %I TO apm2_consensus, apm2_anti_entropy,'
                       ' apm2_byzantine_monitor, apm2_schema_registry, apm2_read',
                       current_schema());
    END IF;
END $$;
GRANT SELECT ON schema_migration TO apm2_consensus, apm2_anti_entropy, apm2_read;
GRANT SELECT, UPDATE ON fence, safety TO apm2_consensus;
GRANT SELECT, INSERT ON chain, segment, bundle_index TO apm2_consensus;
GRANT SELECT, INSERT, UPDATE ON committed TO apm2_consensus;
GRANT SELECT, INSERT, DELETE ON epoch_proof TO apm2_consensus;
GRANT SELECT ON epoch_v1 TO apm2_consensus, apm2_anti_entropy, apm2_byzantine_monitor, apm2_read;
GRANT SELECT, INSERT, DELETE ON block TO apm2_consensus;
GRANT SELECT ON schema_migration TO apm2_byzantine_monitor;
GRANT SELECT, UPDATE ON fence TO apm2_byzantine_monitor;
GRANT SELECT, INSERT, UPDATE ON evidence TO apm2_byzantine_monitor;
GRANT SELECT, UPDATE ON evidence_source, evidence_cursor TO apm2_byzantine_monitor;
GRANT SELECT ON evidence_v1 TO apm2_byzantine_monitor, apm2_read;
GRANT SELECT ON block_v1 TO apm2_byzantine_monitor;
GRANT SELECT, UPDATE ON fence TO apm2_anti_entropy;
GRANT SELECT ON chain TO apm2_anti_entropy;
GRANT SELECT, INSERT, UPDATE, DELETE ON feed TO apm2_anti_entropy;
GRANT SELECT, INSERT, UPDATE, DELETE
    ON feed_record, feed_head, feed_state, feed_note, feed_conflict, feed_fork TO apm2_anti_entropy;
GRANT SELECT, INSERT, DELETE ON feed_import TO apm2_anti_entropy, apm2_consensus;
GRANT SELECT ON feed_v1, record_v1, feed_manifest_v1, feed_entry_v1, feed_head_v1
    TO apm2_consensus, apm2_read;
GRANT SELECT ON feed_v1, record_v1 TO apm2_anti_entropy, apm2_read;
GRANT SELECT ON block_v1, segment_v1, bundle_v1, status_v1
    TO apm2_consensus, apm2_anti_entropy, apm2_read;
GRANT SELECT ON schema_migration TO apm2_schema_registry;
GRANT SELECT, UPDATE ON fence TO apm2_schema_registry;
GRANT SELECT, INSERT, DELETE ON schema_text TO apm2_schema_registry;
GRANT SELECT ON schema_v1 TO apm2_schema_registry, apm2_read;
GRANT SELECT, INSERT, UPDATE, DELETE ON state, state_base, state_piece TO apm2_consensus;
GRANT SELECT ON state_v1, state_base_v1, state_piece_v1 TO apm2_consensus, apm2_read;
GRANT SELECT, INSERT, DELETE ON ledger_anchor TO apm2_consensus;
GRANT SELECT, INSERT, UPDATE ON ledger_floor TO apm2_consensus;
GRANT DELETE ON committed, segment, bundle_index TO apm2_consensus;
GRANT TRUNCATE ON block, committed, segment, bundle_index, ledger_anchor, ledger_floor
    TO apm2_consensus;
GRANT SELECT ON floor_v1 TO apm2_consensus, apm2_anti_entropy, apm2_read;
GRANT INSERT, TRUNCATE ON disk_reserve TO apm2_consensus;
GRANT SELECT, INSERT, UPDATE, DELETE ON name_index TO apm2_consensus;
