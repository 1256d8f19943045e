-- 0013_definitions: schema_text also holds every version of every registered type.
--
-- Writing service: apm2-schema-registry. All others read the view.
--
-- The new columns are NULL for a built-in schema. One definition may be registered for several
-- prefixes, so the key `digest` of such a row covers the whole registration. `definition_digest`
-- is the digest that events name. `text` is the definition as JSON.
ALTER TABLE schema_text
    DROP CONSTRAINT IF EXISTS schema_text_namespace_type_version_key,
    ADD COLUMN prefix text,
    ADD COLUMN definition bytea,
    ADD COLUMN definition_digest bytea,
    ADD COLUMN registered_by bytea,
    ADD COLUMN registered_ms bigint,
    ADD COLUMN height bigint,
    ADD COLUMN seq bigint;

CREATE OR REPLACE VIEW schema_v1 AS
    SELECT coalesce(definition_digest, digest) AS digest, namespace, type, version, text,
           prefix, registered_by, registered_ms, height, seq
    FROM schema_text;
