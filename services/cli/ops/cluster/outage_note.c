#include "services/cli/ops/cluster/outage_note.h"

#include "services/cli/ops/base/listener.h"

bool outage_note_is_due(struct outage_note *note, struct apm2_session *session)
{
    const bool was_outage = note->is_outage;

    note->is_outage = !apm2_session_is_in_touch(session, &note->why);
    return note->is_outage != was_outage;
}

void outage_note_print(const struct outage_note *note)
{
    if (note->is_outage)
        tell_warning("still trying, but %s", note->why.text);
    else
        tell_warning("the validators answer again");
}
