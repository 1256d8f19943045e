/*
 * validator_rows - the validators in force as a node lists them, for commands that change them.
 */
#ifndef APM2_CLI_VALIDATOR_ROWS_H
#define APM2_CLI_VALIDATOR_ROWS_H

#include <jansson.h>

#include "common/platform/keys/card.h"
#include "services/cli/ops/base/target.h"

/* ret_rows: a new reference to the node's list. */
[[nodiscard]] enum apm_err validator_rows_read(const struct target *target, json_t **ret_rows,
                                               struct command_error *ret_error);
/* Those that T0 has approved and that are not there yet. */
[[nodiscard]] enum apm_err validator_rows_read_candidates(const struct target *target,
                                                          json_t **ret_rows,
                                                          struct command_error *ret_error);

/* Borrowed. nullptr: nobody there has this id. */
const json_t *validator_rows_with_id(const json_t *rows, const char *id);
/* Likewise by the safety record, as a change names it. */
const json_t *validator_rows_with_instance(const json_t *rows, const struct hash *instance);

/* Borrowed. id nullptr: the node that answered. NOT_FOUND names those there are. */
[[nodiscard]] enum apm_err validator_rows_find(const json_t *rows, const char *id,
                                               const json_t **ret_row,
                                               struct command_error *ret_error);

/* USAGE if a validator has its id, key or address. `except`: a row that may, NULL for none. */
[[nodiscard]] enum apm_err validator_rows_refuse_known(const json_t *rows, const struct card *card,
                                                       const json_t *except,
                                                       struct command_error *ret_error);

/* A port that the row lacks is 0. */
struct card_ports validator_rows_ports(const json_t *row);

#endif
