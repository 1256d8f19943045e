/*
 * card_signer - has a card signed by the program that a node's setting `signer` names.
 */
#ifndef APM2_CLI_CARD_SIGNER_H
#define APM2_CLI_CARD_SIGNER_H

#include "common/platform/conf/conf.h"
#include "common/platform/keys/keygen.h"
#include "services/cli/ops/governance/signer_run.h"

/* Each failure fills in `error`, also one of `for_keygen`. */
struct card_signer {
    struct keygen_signer for_keygen;
    struct signer_command command;
    struct command_error *error;
};

/* It borrows all three. */
struct card_signer card_signer_new(const char *program, const char *key_file,
                                   struct command_error *error);
struct card_signer card_signer_of_node(const struct conf *conf, const char *key_file,
                                       struct command_error *error);

/* Whether the node has a signer, and the key of the card beside `key_file` is not in that file.
 * `conf` may be nullptr. */
bool card_signer_is_needed(const struct conf *conf, const char *key_file);

/* KEY_FILE: the signer has another key than the card. One that signs no cards can tell that too. */
[[nodiscard]] enum apm_err card_signer_check(const struct card_signer *signer,
                                             const struct card *card);
[[nodiscard]] enum apm_err card_signer_sign(const struct card_signer *signer, struct card *card);

/* For a node that does not run: its signer lacks the record of this card, and signs cards. Only the
 * signer knows where it keeps its record. */
bool card_signer_can_replace_record(const struct card_signer *signer, const struct card *card);

/* The card of the node's next files. If none wait, it makes some with the same keys and a new
 * safety record, wherever the node's key is. */
[[nodiscard]] enum apm_err card_signer_renew(const struct conf *conf, struct card *ret_card,
                                             struct command_error *ret_error);

#endif
