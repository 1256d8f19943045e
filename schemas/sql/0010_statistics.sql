-- 0010_statistics: the planner keeps no statistics of digests and encoded bytes.
--
-- Writing service: apm2-consensus.
--
-- No query selects by them, except through a unique index. Sorting their samples was about half
-- of the work of each ANALYZE, and commits waited behind it on a small machine.
ALTER TABLE block ALTER COLUMN parent SET STATISTICS 0,
                  ALTER COLUMN proposal SET STATISTICS 0,
                  ALTER COLUMN bundles SET STATISTICS 0;
ALTER TABLE committed ALTER COLUMN proof SET STATISTICS 0,
                      ALTER COLUMN outcomes SET STATISTICS 0,
                      ALTER COLUMN state_root SET STATISTICS 0,
                      ALTER COLUMN authority_root SET STATISTICS 0,
                      ALTER COLUMN ledger_root SET STATISTICS 0;
ALTER TABLE segment ALTER COLUMN chain SET STATISTICS 0,
                    ALTER COLUMN tree_root SET STATISTICS 0;
ALTER TABLE bundle_index ALTER COLUMN bundle SET STATISTICS 0;
