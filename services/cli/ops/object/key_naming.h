/*
 * key_naming - gives keys their names.
 */
#ifndef APM2_KEY_NAMING_H
#define APM2_KEY_NAMING_H

#include "services/cli/ops/submit/submit_event.h"

/* An empty name removes the key's name. */
[[nodiscard]] enum apm_err key_naming_give(struct submitter *submitter, const struct key *key,
                                           struct span name, struct command_error *ret_error);

/* Each key is KEY or NAME=KEY. A key without a name gets that of its file. The main work is done by
 * then, so a failure is only a warning. */
void key_naming_give_all(struct submitter *submitter, struct word_list keys);
void key_naming_warn(const struct command_error *error);

#endif
