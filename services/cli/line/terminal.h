/*
 * terminal - the last stop of everything that this command prints.
 *
 * Names, reasons and observations come from other people, and a terminal obeys control
 * characters: they move the cursor, hide lines, answer questions. So whatever a command prints
 * to a terminal, and however, only text, ends of lines and colours arrive there; every other
 * control character becomes '?'. Files and pipes get all bytes as they are.
 */
#ifndef APM2_CLI_TERMINAL_H
#define APM2_CLI_TERMINAL_H

#include "common/platform/os/buf.h"
#include "common/pure/base/err.h"

/* Before the first output: from now on stdout and stderr pass through terminal_clean where they
 * are terminals. */
void terminal_guard(void);

/* After the last output. False: not all of stdout could be written, as on a full disk; the errno,
 * or 0 if it was lost. */
[[nodiscard]] bool terminal_end(int *ret_errno);

/* Pure. Appends what of `text` a terminal may have. Returns how much of it was judged: the rest
 * is the beginning of a character, to be passed again with what follows. */
size_t terminal_clean(struct span text, struct buf *ret_text);

/* Our own control characters: an empty screen; the last line on stderr anew. */
void terminal_clear(void);
void terminal_begin_line(void);

#endif
