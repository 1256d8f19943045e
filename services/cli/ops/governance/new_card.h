/*
 * new_card - the card of a validator that joins, or that goes on with another key.
 *
 * Given as the PEM file that `apm2 consensus keygen` wrote, with the card beside it, or as the card
 * alone where the key is on another machine. With the key at hand, id and address may still change:
 * the card is signed again. It is written back once it is known to be no other validator's.
 */
#ifndef APM2_CLI_NEW_CARD_H
#define APM2_CLI_NEW_CARD_H

#include "common/platform/conf/conf.h"
#include "common/platform/keys/card.h"
#include "services/cli/ops/base/target.h"

struct card_wish {
    const char *id;          /* nullptr: as on the card */
    const char *address;     /* likewise */
    struct card_ports ports; /* 0: likewise */
    /* nullptr: the card is signed again only if this changes it. Otherwise it always is, and later
     * than this one, which others may have. */
    const struct card *held;
    const struct conf
        *conf; /* of the node whose signer may hold the key; nullptr: it is in its file */
};

[[nodiscard]] enum apm_err new_card_read(const char *path, const struct card_wish *wish,
                                         struct card *ret_card, struct command_error *ret_error);

/* The key of the card: KEY_FILE if it is another's. The caller wipes it. */
[[nodiscard]] enum apm_err new_card_read_key(const char *key_file, const struct card *card,
                                             struct sign_pair *ret_pair,
                                             struct command_error *ret_error);

/* REJECTED: an open proposal gives the card's key to another validator. Where the proposals cannot
 * be read, nothing is refused. */
[[nodiscard]] enum apm_err new_card_refuse_promised(const struct target *target,
                                                    const struct card *card,
                                                    struct command_error *ret_error);

/* Writes the card back if it is another than the file's. */
[[nodiscard]] enum apm_err new_card_save(const char *path, const struct card *card,
                                         struct command_error *ret_error);

/* As a change of the validators has it: hex of its record. A new reference. */
json_t *new_card_json(const struct card *card);

/* Does the path name a key, and not only its card? */
bool new_card_has_key(const char *path);

#endif
