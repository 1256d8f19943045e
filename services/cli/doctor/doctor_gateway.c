/* Whether this host's gateway holds enough approvers' keys to approve alone. */
#include "services/cli/doctor/doctor.h"

#include "services/cli/gateway/caller_votes.h"

void doctor_gateway(struct doctor *doctor, const struct invocation *invocation)
{
    struct caller_folder folder;

    if (!doctor->is_running ||
        caller_folder_find(invocation, &folder, &(struct command_error){0}) != APM_OK)
        return;
    json_t *sentences = caller_votes_survey(&folder);
    for (size_t i = 0; i < json_array_size(sentences); i++) {
        doctor_report(doctor, FINDING_WARN, "gateway", "%s",
                      json_string_value(json_array_get(sentences, i)));
        doctor_next(doctor, CALLER_VOTES_ADVICE);
    }
    json_decref(sentences);
}
