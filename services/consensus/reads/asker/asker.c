/* What every answer needs: whether its asker may read, the time by which it is judged, and the way
 * back to the asker. */
#include "services/consensus/reads/reads.h"

#include "common/pure/event/refusal.h"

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

struct refusal_words {
    const char *message, *hint;
};

/* Watches of released clients show only the message, so it names the next step too. */
static struct refusal_words words_for(const struct read_scope *scope)
{
    if (scope->extent == EXTENT_PREFIXES)
        return (struct refusal_words){
            REFUSAL_BY_PREFIX_TEXT ", and this read goes beyond the key's prefixes; give a name or "
                                   "a prefix within one of them",
            "`apm2 capability list` shows the key's prefixes"};
    return (struct refusal_words){
        REFUSAL_NAMESPACE_TEXT,
        "check the name of the namespace (default kernel); the actor needs a capability there"};
}

void reads_refuse_scope(struct reads *reads, const struct asker *asker,
                        const struct read_scope *scope)
{
    reads_deny(reads, asker, true, words_for(scope).message, words_for(scope).hint);
}

enum apm_err reads_explain_scope(const struct reads *reads, struct buf *ret_body)
{
    admin_error_body(ret_body, words_for(&reads->scope).message, words_for(&reads->scope).hint);
    return APM_ERR_DENIED;
}

bool reads_permit(struct reads *reads, const struct asker *asker, struct span space,
                  const struct read_item *item)
{
    const struct read_scope scope = reads_scope(reads, asker, space);
    const bool is_allowed = read_right_allows(&scope, item);

    if (!is_allowed)
        reads_refuse_scope(reads, asker, &scope);
    return is_allowed;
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

static void note_excess(const struct excess_witness *witness, struct span space, struct span name)
{
    wide_reads_note(witness->context, &witness->key, space, name);
}

struct read_scope reads_scope(const struct reads *reads, const struct asker *asker,
                              struct span space)
{
    if (asker_is_operator(asker))
        return READ_SCOPE_ALL;
    struct read_scope scope =
        read_scope_of(replica_authority(reads->replica), &asker->actor, space, reads_now_ms(reads));
    scope.witness = (struct excess_witness){note_excess, reads->wide, asker->actor};
    return scope;
}
