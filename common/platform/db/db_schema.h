/*
 * db_schema - SQL fragments about the schema that holds a node's tables.
 *
 * Statements never name a schema: the session's search path finds the tables, in `public` or in a
 * schema of the user's own. That need not be the first schema of the path, so current_schema() is
 * of no use. Several nodes may share one database, each with its own schema.
 */
#ifndef APM2_DB_SCHEMA_H
#define APM2_DB_SCHEMA_H

/* Its OID; NULL before the first migration. */
#define DB_SCHEMA_OID                                                                              \
    "(SELECT relnamespace FROM pg_class WHERE oid = to_regclass('schema_migration'))"

/* Advisory locks span a whole database, so a node's keys depend on its schema. In `public` they are
 * unchanged, because released programs take the same locks. */
#define DB_SCHEMA_LOCK(key)                                                                        \
    "(" key " # coalesce(nullif(" DB_SCHEMA_OID ", to_regnamespace('public')::oid)::bigint, 0))"

#endif
