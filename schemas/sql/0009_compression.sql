-- 0009_compression: large blocks and their outcomes are stored compressed.
--
-- Writing service: apm2-consensus.
--
-- Events repeat their type, schema and field names. LZ4 takes less time than it saves in writing
-- them, once to the log and once to the table. Rows that exist stay as they are.
ALTER TABLE block ALTER COLUMN bundles SET STORAGE EXTENDED,
                  ALTER COLUMN bundles SET COMPRESSION lz4;
ALTER TABLE committed ALTER COLUMN outcomes SET STORAGE EXTENDED,
                      ALTER COLUMN outcomes SET COMPRESSION lz4;
