/*
 * passphrase - what opens the encrypted key files of a program.
 *
 * It comes from the file that APM2_PASSPHRASE_FILE names, which nobody else may read, or from the
 * service manager as the credential "apm2.passphrase". Arguments and environments are shown to
 * others, so it is never in them. It ends with the line, and one passphrase opens all of a node's
 * keys. Only the command asks at a terminal (services/cli/ops/keys/key_file.h).
 *
 * Its owner wipes it.
 */
#ifndef APM2_PASSPHRASE_H
#define APM2_PASSPHRASE_H

#include "common/platform/os/explain.h"
#include "common/pure/base/ids.h"

#define PASSPHRASE_BYTES_MAX 512u

struct passphrase {
    char text[PASSPHRASE_BYTES_MAX + 1]; /* ends with a zero */
};

/* Is one given, be it good or not? */
bool passphrase_is_given(void);

/* KEY_FILE with the reason and what to type: none is given, or it can't be read or is empty. */
[[nodiscard]] enum apm_err passphrase_read(struct passphrase *ret_passphrase,
                                           struct error_detail *ret_detail);

/* The first line with its byte order mark and CR, which passphrase_read leaves out. Version 0.1
 * and openssl encrypt keys with these bytes. */
bool passphrase_read_verbatim(struct passphrase *ret_passphrase);

void passphrase_wipe(struct passphrase *passphrase);

static inline struct span passphrase_span(const struct passphrase *passphrase)
{
    return (struct span){(const uint8_t *)passphrase->text, strlen(passphrase->text)};
}

#endif
