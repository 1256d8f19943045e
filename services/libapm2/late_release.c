/* Releases that nobody confirmed in time. The session's renewals would keep such a lease for as
 * long as the session lives, so its thread goes on asking. */
#include "services/libapm2/session.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/outcome.h"

#define ATTEMPT_MS 30000u
/* Doubled each time: a refusal may stand in the ledger. */
#define PAUSE_MIN_MS 500u
#define PAUSE_MAX_MS 60000u

struct late_release {
    struct late_release *next;
    struct call call;           /* in the session's list while there is a bundle */
    struct apm2_bundle *bundle; /* NULL: nothing is under way */
    uint64_t keeper;            /* the lease ends with the session's lease of this number */
    uint64_t again_ms, pause_ms;
    char id[2 * APM2_HASH_BYTES + 1];
    char resource[];
};

void late_release_add(struct apm2_session *session, const char *resource,
                      const uint8_t id[APM2_HASH_BYTES], uint64_t keeper)
{
    size_t size = strlen(resource) + 1;
    struct late_release *late = mem_new(1, sizeof(*late) + size);

    late->keeper = keeper;
    late->pause_ms = PAUSE_MIN_MS;
    hex_encode(id, APM2_HASH_BYTES, late->id);
    memcpy(late->resource, resource, size);
    session_lock(session);
    late->next = session->late_releases;
    session->late_releases = late;
    session_unlock(session);
}

static void ask(struct apm2_session *session, struct late_release *late)
{
    json_t *payload = json_pack("{s:s, s:s}", "resource", late->resource, "lease_id", late->id);

    late->bundle = session_post_event(session, "LeaseReleased", payload, &late->call, ATTEMPT_MS);
}

/* True: the lease is over. */
static bool finish(struct apm2_session *session, struct late_release *late)
{
    const struct call *call = &late->call;
    bool is_final = strcmp(call->why.error, "OK") == 0;

    session_forget(session, call);
    free(late->bundle);
    late->bundle = NULL;
    if (is_final && (call->codes[0] == OUTCOME_APPLIED || call->codes[0] == OUTCOME_LEASE_LOST))
        return true;
    session_read_key(session);
    late->again_ms = clock_mono_ms() + late->pause_ms;
    late->pause_ms = 2 * late->pause_ms < PAUSE_MAX_MS ? 2 * late->pause_ms : PAUSE_MAX_MS;
    return false;
}

static bool is_over(struct apm2_session *session, struct late_release *late)
{
    if (late->bundle != NULL)
        return late->call.is_done && finish(session, late);
    if (lease_keeper_find(session, late->keeper) == NULL)
        return true;
    if (clock_mono_ms() >= late->again_ms)
        ask(session, late);
    return false;
}

void late_releases_turn(struct apm2_session *session)
{
    struct late_release **at = &session->late_releases;

    while (*at != NULL) {
        struct late_release *late = *at;
        if (!is_over(session, late)) {
            at = &late->next;
            continue;
        }
        *at = late->next;
        free(late);
    }
}

void late_releases_drop(struct apm2_session *session)
{
    while (session->late_releases != NULL) {
        struct late_release *late = session->late_releases;
        session->late_releases = late->next;
        free(late->bundle);
        free(late);
    }
}
