-- A fence for tables that only the holder of an APM2 lease may write: it refuses a token that is
-- older than the newest one that entered.
--
--   psql -f postgresql.sql                                     in each database; again to upgrade
--   SELECT apm2_fence.guard_table('accounts', 'db/primary');   once for each table
--   GRANT USAGE ON SCHEMA apm2_fence TO writer;                once for each role that writes
--
-- A holder enters before it reads or writes anything. From then on older holders are shut out:
--
--   SELECT apm2_fence.enter('db/primary', 4711, NAMESPACE, CLUSTER);   waits for their transactions
--
-- and every session of its own says which token it has: SET apm2.token = 4711, or PGOPTIONS="-c
-- apm2.token=4711". The namespace and the cluster may be left out. Refusals have SQLSTATE APM75. So
-- that a holder that hangs does not keep its successor waiting, set
-- idle_in_transaction_session_timeout.
--
-- If a token that was never granted has entered by mistake, delete its row from
-- apm2_fence.newest_token.
BEGIN;

CREATE SCHEMA IF NOT EXISTS apm2_fence;

CREATE TABLE IF NOT EXISTS apm2_fence.newest_token (
    resource text PRIMARY KEY,
    token bigint NOT NULL CHECK (token >= 0)
);

-- Tokens are comparable only within one namespace of one cluster. NULL: no holder has named it.
ALTER TABLE apm2_fence.newest_token
    ADD COLUMN IF NOT EXISTS namespace text,
    ADD COLUMN IF NOT EXISTS cluster text;

-- ---- guarding ----

-- The trigger that guard_table installs; its argument is the resource. This function and `enter`
-- run with their owner's rights, so that writers need none in the table of tokens.
CREATE OR REPLACE FUNCTION apm2_fence.guard() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    given text := coalesce(current_setting('apm2.token', true), '');
BEGIN
    -- The lock keeps a newer token out until this transaction has ended. A token that has not
    -- entered is refused too: this statement's view of the data may be older than the last write.
    PERFORM FROM apm2_fence.newest_token AS newest
    WHERE newest.resource = TG_ARGV[0] AND newest.token::text = given
    FOR SHARE;
    IF NOT FOUND THEN
        RAISE EXCEPTION 'writing to % needs the lease on %, and token "%" is not the newest',
            TG_RELID::regclass, TG_ARGV[0], given
            USING ERRCODE = 'APM75',
                  HINT = 'First SELECT apm2_fence.enter(resource, token), and SET apm2.token.';
    END IF;
    RETURN coalesce(NEW, OLD);
END $$;

CREATE OR REPLACE FUNCTION apm2_fence.guarded() RETURNS TABLE (id oid, resource text)
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
    SELECT tgrelid, convert_from(rtrim(tgargs, '\x00'), getdatabaseencoding())
    FROM pg_trigger
    WHERE tgname = 'apm2_fence' AND tgfoid = 'apm2_fence.guard'::regproc
$$;

CREATE OR REPLACE FUNCTION apm2_fence.guard_one(fenced regclass, resource text) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    EXECUTE format('CREATE OR REPLACE TRIGGER apm2_fence '
                   'BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON %s '
                   'FOR EACH STATEMENT EXECUTE FUNCTION apm2_fence.guard(%L)', fenced, resource);
END $$;

-- Partitions and child tables need the trigger too: a statement that names them fires only theirs.
CREATE OR REPLACE FUNCTION apm2_fence.guard_new_parts(only_resource text) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    LOOP
        PERFORM apm2_fence.guard_one(inhrelid, whole.resource)
        FROM pg_inherits JOIN apm2_fence.guarded() AS whole ON whole.id = inhparent
        WHERE whole.resource = coalesce(only_resource, whole.resource)
            AND inhrelid NOT IN (SELECT id FROM apm2_fence.guarded());
        EXIT WHEN NOT FOUND;
    END LOOP;
END $$;

-- For the same reason, a table below another one cannot be guarded alone.
CREATE OR REPLACE FUNCTION apm2_fence.check_whole(part regclass, resource text) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    whole regclass;
BEGIN
    SELECT inhparent INTO whole FROM pg_inherits
    WHERE inhrelid = part AND (inhparent, resource) NOT IN (SELECT * FROM apm2_fence.guarded());
    IF FOUND THEN
        RAISE EXCEPTION '% is a part of %, and statements on that one would pass', part, whole
            USING HINT = format('Guard the whole: SELECT apm2_fence.guard_table(%L, %L)', whole,
                                resource);
    END IF;
END $$;

-- Does the event trigger at the end of this file guard each new part as it is added?
CREATE OR REPLACE FUNCTION apm2_fence.sees_new_parts() RETURNS boolean
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
    SELECT EXISTS (SELECT FROM pg_event_trigger WHERE evtname = 'apm2_fence' AND evtenabled <> 'D')
$$;

CREATE OR REPLACE FUNCTION apm2_fence.guard_table(fenced regclass, resource text) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF fenced IS NULL OR resource IS NULL THEN
        RAISE EXCEPTION 'a table and a resource are needed';
    END IF;
    PERFORM apm2_fence.check_whole(fenced, resource);
    PERFORM apm2_fence.guard_one(id, resource) FROM (
        WITH RECURSIVE parts(id) AS (
            SELECT fenced::oid
            UNION
            SELECT inhrelid FROM pg_inherits JOIN parts ON inhparent = parts.id
        )
        SELECT id FROM parts) AS parts;
    -- Later partitions inherit a row trigger. It costs a check for each row, and misses TRUNCATE.
    PERFORM FROM pg_class
    WHERE oid = fenced AND relkind = 'p' AND NOT relispartition AND (
        NOT apm2_fence.sees_new_parts()
        OR EXISTS (SELECT FROM pg_trigger WHERE tgrelid = fenced AND tgname = 'apm2_fence_row'));
    IF FOUND THEN
        EXECUTE format('CREATE OR REPLACE TRIGGER apm2_fence_row '
                       'BEFORE INSERT OR UPDATE OR DELETE ON %s '
                       'FOR EACH ROW EXECUTE FUNCTION apm2_fence.guard(%L)', fenced, resource);
    END IF;
END $$;

-- ---- entering ----

CREATE OR REPLACE FUNCTION apm2_fence.enter(asked_resource text, asked_token bigint,
                                            asked_namespace text, asked_cluster text DEFAULT NULL)
RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    stored apm2_fence.newest_token;
BEGIN
    -- If this fails, an older holder could still write to a part, so the new one must not begin.
    IF NOT apm2_fence.sees_new_parts() THEN
        PERFORM apm2_fence.guard_new_parts(asked_resource);
    END IF;
    INSERT INTO apm2_fence.newest_token AS newest
    VALUES (asked_resource, asked_token, nullif(asked_namespace, ''), nullif(asked_cluster, ''))
    ON CONFLICT (resource) DO UPDATE
    SET token = greatest(newest.token, EXCLUDED.token),
        namespace = coalesce(newest.namespace, EXCLUDED.namespace),
        cluster = coalesce(newest.cluster, EXCLUDED.cluster)
    RETURNING * INTO stored;
    IF stored.namespace <> nullif(asked_namespace, '')
        OR stored.cluster <> nullif(asked_cluster, '') THEN
        RAISE EXCEPTION 'the fence of % is for another namespace or cluster', asked_resource
            USING ERRCODE = 'APM75',
                  DETAIL = format('It is for the namespace %L of the cluster %L.', stored.namespace,
                                  stored.cluster);
    END IF;
    IF stored.token > asked_token THEN
        RAISE EXCEPTION 'the lease on % with token % is over: a newer one has entered',
            asked_resource, asked_token
            USING ERRCODE = 'APM75';
    END IF;
END $$;

CREATE OR REPLACE FUNCTION apm2_fence.enter(asked_resource text, asked_token bigint) RETURNS void
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    SELECT apm2_fence.enter(asked_resource, asked_token, NULL, NULL)
$$;

-- ---- parts that are added later ----

CREATE OR REPLACE FUNCTION apm2_fence.on_table_change() RETURNS event_trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    changed oid[] := ARRAY(SELECT objid FROM pg_event_trigger_ddl_commands());
    parts oid[] := ARRAY(SELECT inhrelid FROM pg_inherits
                         WHERE inhrelid = ANY (changed) OR inhparent = ANY (changed));
BEGIN
    IF cardinality(parts) > 0 THEN
        PERFORM apm2_fence.guard_new_parts(NULL);
        PERFORM apm2_fence.check_whole(id, resource) FROM apm2_fence.guarded()
        WHERE id = ANY (parts);
    END IF;
END $$;

DO $$
BEGIN
    -- The event trigger runs in everybody's commands, so a lesser role must not own what it calls.
    IF EXISTS (SELECT FROM pg_catalog.pg_namespace JOIN pg_catalog.pg_roles AS owner
                   ON owner.oid = nspowner
               WHERE nspname = 'apm2_fence' AND (rolsuper OR rolname = current_user)) THEN
        DROP EVENT TRIGGER IF EXISTS apm2_fence;
        CREATE EVENT TRIGGER apm2_fence ON ddl_command_end
        WHEN TAG IN ('CREATE TABLE', 'ALTER TABLE', 'CREATE FOREIGN TABLE', 'ALTER FOREIGN TABLE',
                     'CREATE SCHEMA')
        EXECUTE FUNCTION apm2_fence.on_table_change();
    END IF;
EXCEPTION WHEN insufficient_privilege THEN
    NULL; -- row triggers and `enter` take its place
END $$;

-- Tables that an earlier version of this file has guarded.
DO $$
BEGIN
    PERFORM apm2_fence.guard_table(id, resource) FROM apm2_fence.guarded()
    JOIN pg_catalog.pg_class ON pg_class.oid = id
    WHERE (relkind = 'p' OR relhassubclass) AND pg_catalog.has_table_privilege(id, 'TRIGGER')
        AND id NOT IN (SELECT inhrelid FROM pg_catalog.pg_inherits);
END $$;

COMMIT;
