/*
 * outage_note - a command that waits says on stderr when it loses the cluster, why, and when the
 * cluster is back.
 */
#ifndef APM2_CLI_OUTAGE_NOTE_H
#define APM2_CLI_OUTAGE_NOTE_H

#include "services/libapm2/apm2.h"

/* Zeroed at first. */
struct outage_note {
    bool is_outage;
    struct apm2_error_detail why;
};

/* True: an outage has begun or ended. The caller ends its line of progress, and prints the note. */
bool outage_note_is_due(struct outage_note *note, struct apm2_session *session);
void outage_note_print(const struct outage_note *note);

#endif
