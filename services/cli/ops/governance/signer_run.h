/*
 * signer_run - one run of a signer of another make, for the task of signing a card.
 *
 * services/consensus/signer/PROTOCOL.md has the exchange. The program gets no safety file, so it
 * can run beside the one that consensus has started.
 */
#ifndef APM2_CLI_SIGNER_RUN_H
#define APM2_CLI_SIGNER_RUN_H

#include <sys/types.h>

#include "common/platform/keys/card.h"

struct signer_command {
    const char *program;
    const char *key_file; /* the card lies beside it, unless it is yet to be made */
    const char *home;     /* root runs the program as the owner of this folder; nullptr: as root */
    struct hash chain;    /* zero: it is not known */
    struct key key;       /* that the card has; zero: the program chooses one */
    /* nullptr: the task is a card. Otherwise the program starts as for consensus, which must be
     * stopped, and only tells of its record. */
    const char *safety_file;
};

struct signer_run {
    struct key key;
    bool signs_cards;
    struct hash instance; /* of a record with which it can sign; zero: it has none */
    pid_t pid;
    int socket;
};

/* Waits for the program's first message. After a failure, nothing runs. */
[[nodiscard]] enum apm_err signer_run_start(const struct signer_command *command,
                                            struct signer_run *ret_run,
                                            struct error_detail *ret_detail);
/* Once, and only if it signs cards. Sets the card's signature, which it has checked. */
[[nodiscard]] enum apm_err signer_run_sign(const struct signer_run *run, struct card *card,
                                           struct error_detail *ret_detail);
void signer_run_end(const struct signer_run *run);

#endif
