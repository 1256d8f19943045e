/*
 * schema_choice - which schemas a user means.
 *
 * A name is a type, a prefix, an event of a registered type, or at least 8 digits of a digest.
 * NAME@N is its version N. --namespace and --prefix narrow the choice.
 */
#ifndef APM2_CLI_SCHEMA_CHOICE_H
#define APM2_CLI_SCHEMA_CHOICE_H

#include "services/cli/ops/schema/schema_source.h"

/* By --namespace and --prefix, which selects the prefixes that begin with it. */
bool schema_is_in_scope(const char *space, const char *prefix, const struct schema_row *row);

/* Is it a version that the name can mean? */
bool schema_is_named(const struct listed_schema *listed, const char *name);

/* The version that the name gives, or else the newest. NOT_FOUND, or USAGE if the name fits
 * different schemas. */
[[nodiscard]] enum apm_err schema_choose(const struct schema_source *source, const char *name,
                                         const char *prefix,
                                         const struct listed_schema **ret_listed,
                                         struct command_error *ret_error);

#endif
