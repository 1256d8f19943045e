#include "services/libapm2/lease/place_tally.h"

#include "common/pure/base/ids.h"

static bool agree(const struct place_report *a, const struct place_report *b)
{
    return a->state == b->state && (a->state != PLACE_GRANTED || a->token == b->token);
}

struct place_report place_tally(const struct place_report *reports, uint32_t n, uint32_t n_needed)
{
    struct place_report result = {.state = PLACE_WAITING};

    for (uint32_t i = 0; i < n; i++) {
        struct place_report joint = reports[i];
        uint32_t n_same = 0;
        for (uint32_t j = 0; j < n; j++) {
            if (!agree(&reports[i], &reports[j]))
                continue;
            n_same++;
            joint.expires_ms = min_u64(joint.expires_ms, reports[j].expires_ms);
            joint.latest_ms = min_u64(joint.latest_ms, reports[j].latest_ms);
        }
        /* The states are declared in the order in which a place passes through them. */
        if (n_same >= n_needed && joint.state > result.state)
            result = joint;
    }
    return result;
}
