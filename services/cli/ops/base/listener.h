/*
 * listener - how an operation tells of its progress and asks its questions, without printing.
 *
 * A process has one listener. The command's writes to standard error and reads the terminal; a
 * simulator sets its own. Until one is set, nothing is heard and every question gets a no.
 */
#ifndef APM2_CLI_LISTENER_H
#define APM2_CLI_LISTENER_H

#include "common/platform/keys/passphrase.h"
#include "services/cli/ops/base/error.h"

#define PROGRESS_LINE_BYTES 512u

enum telling {
    TELLING_NOTE,    /* of interest to a person, but not to a program */
    TELLING_WARNING, /* must reach whoever runs the operation */
};

/* Any of the functions may be nullptr. */
struct listener {
    void (*hear)(enum telling kind, const char *text);
    void (*progress)(const char *line); /* nullptr for the line: the last one was the final one */
    bool is_watching;                   /* each line of progress replaces the last */
    enum apm_err (*consent)(const char *what, struct command_error *ret_error);
    bool can_answer; /* a person would be asked for the consent */
    /* False for an empty answer, an interrupt, or two answers that differ. */
    bool (*passphrase)(const char *prompt, bool is_twice, struct passphrase *ret_passphrase);
};

void listener_set(const struct listener *listener);
const struct listener *listener_get(void);

/* Each takes one sentence, without a full stop or the end of a line. */
void tell_note(const char *format, ...) __attribute__((format(printf, 1, 2)));
void tell_warning(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* One line of progress. A log gets only those that add enough to the last, so frequent or trifling
 * lines should be told only if tell_is_watched(). tell_progress_end leaves the last one standing.
 */
void tell_progress(const char *format, ...) __attribute__((format(printf, 1, 2)));
void tell_progress_end(void);
bool tell_is_watched(void);

/* Asks before something that cannot be undone, as in "this destroys the cluster in /x". */
[[nodiscard]] enum apm_err tell_and_confirm(const char *what, struct command_error *ret_error);

#endif
