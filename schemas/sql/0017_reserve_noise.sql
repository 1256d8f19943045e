-- 0017_reserve_noise: random bytes fill each page of the reserve, because a file system that
-- compresses stores hardly anything of an empty page.
--
-- Writing service: apm2-consensus, which fills the reserve again.
--
-- All changes are in one statement, so that the table gets no TOAST table.
TRUNCATE disk_reserve;
ALTER TABLE disk_reserve ADD COLUMN noise bytea, ALTER COLUMN noise SET STORAGE PLAIN,
    ALTER COLUMN filler SET STORAGE PLAIN;
