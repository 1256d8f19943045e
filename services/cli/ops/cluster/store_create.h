/*
 * store_create - the SQL that creates a node's roles and its empty database.
 */
#ifndef APM2_CLI_STORE_CREATE_H
#define APM2_CLI_STORE_CREATE_H

/* Roles and database, for `postgres --single`: one statement a line. */
extern const char store_bootstrap_sql[];
/* Role :user and database :name, unless they exist, for psql. */
extern const char store_create_sql[];

#endif
