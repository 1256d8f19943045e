/*
 * schema_source - all versions of all schemas, as a registry or the validators have them.
 *
 * A registry answers only on its own host, with or without a quorum. Anywhere else, and with
 * --confirmed, the registered types are read from the validators, and the built-in schemas are
 * this program's.
 */
#ifndef APM2_CLI_SCHEMA_SOURCE_H
#define APM2_CLI_SCHEMA_SOURCE_H

#include "common/platform/schema/definition_json.h"
#include "common/platform/schema/schema_row.h"
#include "services/cli/ops/base/target.h"

struct listed_schema {
    struct schema_row row;
    bool is_newest;
    json_t *events; /* the names of its steps; nullptr: not known */
};

struct schema_source {
    const struct target *target;
    const char *peer; /* whose registry it is; nullptr: this node's */
    bool is_registry;
    uint32_t at;    /* as for ask_page */
    bool has_types; /* of the validators: their rules know registered types */

    struct listed_schema *list; /* in the order of schema_row_order */
    size_t n;

    /* Of a registry. */
    struct hash chain;
    uint64_t n_stored;
    bool is_stored; /* all of them */
    bool has_loss;  /* rows have vanished from its table */
};

/* Both borrow their arguments. Release the source also after a failure. */
[[nodiscard]] enum apm_err schema_source_read(const struct target *target,
                                              struct schema_source *ret_source,
                                              struct command_error *ret_error);
/* The registry of --node, or with `peer` that of another validator, by way of --node. */
[[nodiscard]] enum apm_err schema_source_read_registry(const struct target *target,
                                                       const char *peer,
                                                       struct schema_source *ret_source,
                                                       struct command_error *ret_error);
void schema_source_release(struct schema_source *source);

/* The entry that equals the row, and one that has its place. NULL: there is none. */
const struct listed_schema *schema_source_find(const struct schema_source *source,
                                               const struct schema_row *row);
const struct listed_schema *schema_source_in_place_of(const struct schema_source *source,
                                                      const struct schema_row *row);

/* Of a registered type. It has the row's digest, whoever sent it. */
[[nodiscard]] enum apm_err schema_source_definition(struct schema_source *source,
                                                    const struct schema_row *row,
                                                    struct definition **ret_definition,
                                                    struct command_error *ret_error);
/* The schema or definition as JSON: a new reference. */
[[nodiscard]] enum apm_err schema_source_json(struct schema_source *source,
                                              const struct schema_row *row, json_t **ret_json,
                                              struct command_error *ret_error);

/* A new reference. */
json_t *listed_schema_json(const struct listed_schema *listed);

#endif
