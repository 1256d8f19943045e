/* What every answer needs: whether its asker may read, the time by which it is judged, and the way
 * back to the asker. */
#include "services/consensus/reads/reads.h"

void reads_answer(struct reads *reads, const struct asker *asker, enum apm_err err,
                  struct span body)
{
    if (asker->ticket != 0)
        admin_answer(reads->env->admin, asker->ticket, err, body);
    else
        clients_answer(reads->clients, &asker->client, err, body);
}

void reads_refuse(struct reads *reads, const struct asker *asker, enum apm_err err,
                  const char *message, const char *hint)
{
    struct buf body;

    buf_init(&body, 4096);
    admin_error_body(&body, message, hint);
    reads_answer(reads, asker, err, buf_span(&body));
    buf_release(&body);
}

/* A node that is loading may not have replayed the actor's capability yet. After an outage, f + 1
 * such nodes would confirm a false refusal. */
void reads_deny(struct reads *reads, const struct asker *asker, bool is_proven, const char *why,
                const char *hint)
{
    if (reads->driver->phase == NODE_LOADING) {
        reads_refuse(reads, asker, APM_ERR_NOT_CURRENT, "this node is still loading its blocks",
                     "try again shortly, or ask another node");
        return;
    }
    denials_log(&reads->clients->denials, replica_authority_now(reads->replica),
                &(struct denial){&asker->actor, is_proven, .why = why});
    reads_refuse(reads, asker, APM_ERR_DENIED, why, hint);
}

void reads_refuse_namespace(struct reads *reads, const struct asker *asker)
{
    reads_deny(
        reads, asker, true, "this actor may not read the namespace",
        "check the name of the namespace (default kernel); the actor needs a capability there");
}

uint64_t reads_now_ms(const struct reads *reads)
{
    const uint64_t agreed_ms = driver_agreed_ms(reads->driver);
    const uint64_t own_ms = driver_now_ms(reads->driver);

    return own_ms > agreed_ms ? own_ms : agreed_ms;
}

uint64_t reads_state_ms(const struct reads *reads)
{
    const uint64_t arrived_ms = driver_agreed_ms(reads->driver) - reads->waited_ms;
    const uint64_t executed_ms = authority_time_ms(replica_authority(reads->replica));
    const bool is_rewinding = executed_ms >= reads->driver->view.least_time_ms;

    return arrived_ms > executed_ms || is_rewinding ? arrived_ms : executed_ms + 1;
}

bool reads_may(const struct reads *reads, const struct asker *asker, struct span space)
{
    const struct authority *authority = replica_authority(reads->replica);

    return asker_is_operator(asker) ||
           authority_may_read(authority, &asker->actor, space, reads_now_ms(reads));
}
