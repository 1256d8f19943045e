#include "services/libapm2/confirm/witnesses.h"

#include <stdlib.h>
#include <stdio.h>

#include "common/platform/os/mem.h"

/* A node that reaches no quorum says so after 2 s. */
constexpr unsigned PATIENCE_MS = 2500;

void witnesses_forget(struct witnesses *witnesses)
{
    fanout_cancel(&witnesses->fanout, UINT64_MAX);
    for (uint32_t i = 0; i < witnesses->n_peers; i++) {
        request_free(&witnesses->said[i]);
        witnesses->digests[i] = (struct answer_digest){.has_answered = false};
    }
}

static void free_statements(struct witnesses *witnesses)
{
    witnesses_forget(witnesses);
    free((void *)witnesses->said);
    free(witnesses->digests);
}

void witnesses_release(struct witnesses *witnesses)
{
    free_statements(witnesses);
    fanout_release(&witnesses->fanout);
}

static void reset(struct fanout *fanout, uint64_t)
{
    struct witnesses *witnesses = OWNER_OF(fanout, struct witnesses, fanout);

    free_statements(witnesses);
    witnesses->n_peers = fanout->n_peers;
    witnesses->said = mem_new(fanout->n_peers, sizeof(struct request *));
    witnesses->digests = mem_new(fanout->n_peers, sizeof(*witnesses->digests));
    witnesses->not_current = 0;
}

static struct fanout_query query(struct fanout *fanout, uint32_t peer)
{
    const struct witnesses *witnesses = OWNER_OF(fanout, struct witnesses, fanout);
    struct fanout_query query = {.verb = witnesses->verb};

    if (witnesses->context.form != ANSWER_IN_JSON)
        query.read = peer_set_has(witnesses->senders, peer) ? &witnesses->for_senders
                                                            : &witnesses->for_witnesses;
    else if (witnesses->args != nullptr)
        query.args = mem_strdup(witnesses->args);
    return query;
}

static enum fanout_verdict hear(struct fanout *fanout, uint32_t peer, struct request **reply,
                                uint64_t)
{
    struct witnesses *witnesses = OWNER_OF(fanout, struct witnesses, fanout);
    const struct apm2_error_detail *detail = &(*reply)->receipt.detail;
    const struct refusal refusal = (*reply)->receipt.fate != APM2_FATE_FINAL
                                       ? refusal_in(detail)
                                       : (struct refusal){.err = APM_OK};

    witnesses->not_current &= ~peer_bit(peer);
    if (refusal.is_transient) {
        witnesses->put_off = *detail;
        (void)snprintf(witnesses->put_off.text, sizeof(detail->text), "%s: %.250s",
                       engine_peers(fanout->owner->engine)->by_peer[peer]->node, detail->text);
        witnesses->not_current |= refusal.err == APM_ERR_NOT_CURRENT ? peer_bit(peer) : 0;
        return FANOUT_RETRY;
    }
    request_free(&witnesses->said[peer]);
    witnesses->said[peer] = *reply;
    witnesses->examined &= ~peer_bit(peer);
    *reply = nullptr;
    return FANOUT_HEARD;
}

void witnesses_init(struct witnesses *witnesses, struct task *owner)
{
    static const struct fanout_rules rules = {PATIENCE_MS, reset, query, hear};

    witnesses->fanout = (struct fanout){.owner = owner, .rules = &rules};
}

static struct statement statement_of(const struct request *said)
{
    if (said->receipt.fate != APM2_FATE_FINAL)
        return (struct statement){said->receipt.detail.error, said->refusal, nullptr};
    return (struct statement){apm_err_name(APM_OK), said->answer, said->typed};
}

uint64_t witnesses_told(const struct witnesses *witnesses)
{
    uint64_t peers = 0;

    for (uint32_t i = 0; i < witnesses->n_peers; i++)
        if (witnesses->said[i] != nullptr)
            peers |= peer_bit(i);
    return peers;
}

bool witnesses_say_alike(const struct witnesses *witnesses, uint64_t peers)
{
    const char *first = witnesses->said[peer_set_first(peers)]->answer;

    for (; peers != 0; peers &= peers - 1) {
        const char *answer = witnesses->said[peer_set_first(peers)]->answer;
        if (first == nullptr || answer == nullptr || strcmp(answer, first) != 0)
            return false;
    }
    return true;
}

struct tally witnesses_examine(struct witnesses *witnesses)
{
    witnesses->context.wall_ms = io_wall_ms();
    for (uint32_t i = 0; i < witnesses->n_peers; i++) {
        if (witnesses->said[i] == nullptr || peer_set_has(witnesses->examined, i))
            continue;
        const struct statement statement = statement_of(witnesses->said[i]);
        witnesses->digests[i] = answer_digest_of(&witnesses->context, &statement);
        witnesses->examined |= peer_bit(i);
    }
    return (struct tally){.digests = witnesses->digests,
                          .n_peers = witnesses->n_peers,
                          .n_needed = witnesses->fanout.n_needed};
}

struct agreed_answer witnesses_agreed(const struct witnesses *witnesses, uint64_t peers,
                                      uint32_t n_needed)
{
    struct agreeing agreeing = {.n_needed = n_needed};

    for (; peers != 0; peers &= peers - 1) {
        agreeing.statements[agreeing.n] = statement_of(witnesses->said[peer_set_first(peers)]);
        agreeing.digests[agreeing.n++] = &witnesses->digests[peer_set_first(peers)];
    }
    return agreed_answer_of(&witnesses->context, &agreeing);
}
