#include "services/cli/cluster/outage_note.h"

#include <stdio.h>

bool outage_note_is_due(struct outage_note *note, struct apm2_session *session)
{
    const bool was_outage = note->is_outage;

    note->is_outage = !apm2_session_is_in_touch(session, &note->why);
    return note->is_outage != was_outage;
}

void outage_note_print(const struct outage_note *note)
{
    if (note->is_outage)
        (void)fprintf(stderr, "apm2: still trying, but %s\n", note->why.text);
    else
        (void)fputs("apm2: the validators answer again\n", stderr);
}
