/*
 * Calls that get a proof of observations. A node sends the entries in pages. The first page names
 * an anchor, whose record the validators prove, and each page is checked against that record. A
 * node keeps only its newest anchored state, so the pages begin again when a newer anchor comes.
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/platform/proof/observation_proof.h"
#include "services/libapm2/api/call.h"
#include "services/libapm2/confirm/proof_fetch.h"
#include "services/libapm2/observe/gather.h"
#include "services/libapm2/observe/report_build.h"

/* A node may wait so long for an anchor before its first page. */
constexpr unsigned FIRST_PAGE_HOLD_MS = 8000;
/* Its path among the buckets and its layout make every entry of a file larger than this. */
constexpr unsigned ENTRY_BYTES_LEAST = 700;

#define OUTDATED_TEXT                                                                              \
    "newer writes wait for an anchor, which needs a quorum: ask again later, or prove the older "  \
    "value with --stale (`stale` in Python and HTTP, APM2_OBSERVE_STALE in C)"

struct proof_call {
    struct gather gather;
    struct entry_key prefix; /* of the wanted keys; for a member its whole key */
    bool is_of_member, takes_stale;
    /* The peers that have, and that have not, said that newer writes wait for an anchor. */
    uint64_t outdated, current;
    uint64_t uncounted; /* the peers whose anchor lacks the number of entries */
    uint32_t source;    /* the peer that has sent `page` */
    uint64_t sources;   /* all peers that have sent pages since the last fault */
    json_t *page;
    uint32_t n_restarts;

    struct proof_fetch *fetch;
    char *record; /* the anchor's proof; nullptr: the next page is a first one */
    struct observation_check check;
    json_t *entries, *size;
    size_t n_bytes;
};

static void forget_pages(struct proof_call *self)
{
    free(self->record);
    json_decref(self->entries);
    json_decref(self->size);
    self->record = nullptr;
    self->entries = self->size = nullptr;
    self->n_bytes = 0;
    json_object_del(self->gather.args, "after");
}

static void stop(struct apm2_call *call)
{
    struct proof_call *self = call->state;

    forget_pages(self);
    gather_release(&self->gather);
    json_decref(self->page);
    proof_fetch_free(&self->fetch);
}

static void ask_again(struct apm2_call *call)
{
    struct proof_call *self = call->state;

    gather_begin(&self->gather, &call->task);
    task_soon(&call->task);
}

/* Begins again, and without the node if only one can be at fault. If none is left, the call fails
 * with this error. */
static void shun(struct apm2_call *call, enum apm_err err, const char *text)
{
    struct proof_call *self = call->state;

    forget_pages(self);
    json_object_del(self->gather.args, "anchor");
    self->gather.shunned |= peer_set_count(self->sources) == 1 ? self->sources : 0;
    self->sources = 0;
    if (peer_set_count(self->gather.shunned) >= self->gather.fanout.n_peers)
        call_fail(call, err, text);
    else
        ask_again(call);
}

static void shun_as_false(struct apm2_call *call)
{
    shun(call, APM_ERR_CORRUPT, "no node has sent entries that match the anchor");
}

static void fail_as_too_large(struct apm2_call *call)
{
    const struct proof_call *self = call->state;
    const char *kind = json_text(self->gather.args, "kind");
    const char *advice =
        kind[0] == 0 ? "name one kind, and of a large set one member"
        : fold_rule_of(log_text(kind)) == FOLD_SET
            ? "prove one member at a time, with --member JSON (`member` in Python, C and HTTP)"
            : "each instance's total takes an entry, so count with additions, which share one";
    struct error_detail text;

    call_fail(
        call,
        explain(&text, APM_ERR_TOO_LARGE, "the proof would have more than 16 MiB: %s", advice),
        text.text);
}

/* A node sends the number of a set's or a counter's entries only if it is asked for that kind. */
static void ask_for_only_kind(struct apm2_call *call)
{
    struct proof_call *self = call->state;
    struct wire_state_entry names = {.op = 0};

    (void)entry_key_names(entry_key_span(&self->check.last), &names);
    entry_key_object(&self->prefix, RANGE_VALUE, &names);
    json_object_set_new(self->gather.args, "kind",
                        json_stringn((const char *)names.kind.data, names.kind.size));
    json_object_set_new(self->gather.args, "anchor", json_integer((json_int_t)self->check.anchor));
    forget_pages(self);
    ask_again(call);
}

static void fail_for_several_kinds(struct apm2_call *call)
{
    call_fail(call, APM_ERR_BAD_INPUT,
              "this id has a set or a counter beside other kinds, and a proof shows only one of "
              "them whole: name the kind, as in --kind counter:rows");
}

static void finish(struct apm2_call *call)
{
    struct proof_call *self = call->state;

    if (self->check.n_entries == 0 ||
        (self->size != nullptr && self->check.n_entries != self->check.n_expected)) {
        shun_as_false(call);
        return;
    }
    if (self->check.has_parts && !self->is_of_member && self->size == nullptr) {
        ask_for_only_kind(call);
        return;
    }
    call->json = observation_proof_text(self->record, self->entries,
                                        self->is_of_member ? nullptr : self->size);
    if (strlen(call->json) > PROOF_FILE_BYTES_MAX)
        fail_as_too_large(call);
    else
        call_end(call, nullptr);
}

static void add_page(struct apm2_call *call)
{
    struct proof_call *self = call->state;
    json_t *entries = json_object_get(self->page, "entries");
    const bool is_last = json_text(self->page, "next")[0] == 0;

    if (observation_check_entries(&self->check, entries, nullptr) != PROOF_VALID ||
        (json_array_size(entries) == 0 && !is_last) ||
        strlen(json_text(self->page, "next")) > 2 * ENTRY_KEY_BYTES_MAX) {
        shun_as_false(call);
        return;
    }
    json_array_extend(self->entries, entries);
    self->n_bytes += json_dumpb(entries, nullptr, 0, JSON_COMPACT);
    if (self->check.has_parts && self->check.has_several_kinds) {
        fail_for_several_kinds(call);
    } else if (self->n_bytes > PROOF_FILE_BYTES_MAX ||
               self->check.n_expected > PROOF_FILE_BYTES_MAX / ENTRY_BYTES_LEAST) {
        fail_as_too_large(call);
    } else if (is_last) {
        finish(call);
    } else {
        /* From now on no request calls for an anchor, which would make the pages useless. */
        json_object_set_new(self->gather.args, "anchor",
                            json_integer((json_int_t)self->check.anchor));
        json_object_set(self->gather.args, "after", json_object_get(self->page, "next"));
        ask_again(call);
    }
}

static void handle_missing_size(struct apm2_call *call)
{
    static const char text[] =
        "the proof of a set or a counter needs a new anchor: " RULES_MOVE_TEXT;
    struct proof_call *self = call->state;

    self->uncounted |= peer_bit(self->source);
    if (peer_set_count(self->uncounted) >= self->gather.fanout.n_needed)
        call_fail(call, APM_ERR_REJECTED, text);
    else
        shun(call, APM_ERR_REJECTED, text);
}

static void add_first_page(struct apm2_call *call)
{
    struct proof_call *self = call->state;
    json_t *report = proof_verify(log_text(self->record), call->task.engine->cluster->genesis,
                                  &(struct proof_demands){nullptr, 0});
    const bool is_anchor = observation_check_begin(report, &self->check);
    const enum fold_rule rule = fold_rule_of(log_text(json_text(self->gather.args, "kind")));

    json_decref(report);
    self->check.prefix = self->prefix;
    self->entries = json_array();
    self->size = json_incref(json_object_get(self->page, "size"));
    if (!is_anchor || self->check.anchor < json_u64(self->gather.args, "anchor") ||
        (self->size != nullptr && observation_check_size(&self->check, self->size) != PROOF_VALID))
        shun_as_false(call);
    else if ((rule == FOLD_SET || rule == FOLD_COUNTER) && !self->is_of_member &&
             self->size == nullptr)
        handle_missing_size(call);
    else
        add_page(call);
}

static void await_record(struct apm2_call *call, uint64_t now_ms)
{
    struct proof_call *self = call->state;
    struct apm2_error_detail why;
    const enum proof_fetch_state state = proof_fetch_step(self->fetch, now_ms, &self->record);

    if (state == PROOF_FETCH_OPEN)
        return;
    if (state == PROOF_FETCH_REFUSED)
        proof_fetch_explain(self->fetch, &why);
    proof_fetch_free(&self->fetch);
    if (state == PROOF_FETCH_DONE)
        add_first_page(call);
    else if (refusal_in(&why).err == APM_ERR_DENIED)
        shun(call, APM_ERR_DENIED,
             "this anchor is from before version 5 of the rules, so its proof needs a key that may "
             "read the namespace kernel");
    else
        shun(call, refusal_in(&why).err, why.text); /* the node may have named a wrong record */
}

/* Once a node has said that the anchor is outdated, it takes f + 1 nodes to settle that, so that a
 * liar cannot withhold proofs. Returns true if this first page can be used. */
static bool weigh_age(struct apm2_call *call)
{
    struct proof_call *self = call->state;
    struct gather *gather = &self->gather;
    const bool is_outdated = json_flag(self->page, "outdated");

    *(is_outdated ? &self->outdated : &self->current) |= peer_bit(self->source);
    if (self->takes_stale || self->outdated == 0 ||
        (!is_outdated && peer_set_count(self->current) >= gather->fanout.n_needed))
        return true;
    if (peer_set_count(self->outdated) >= gather->fanout.n_needed) {
        call_fail(call, APM_ERR_NOT_CURRENT, OUTDATED_TEXT);
    } else {
        self->sources = peer_bit(self->source);
        shun(call, APM_ERR_NOT_CURRENT, OUTDATED_TEXT);
    }
    return false;
}

static void take_page(struct apm2_call *call, uint64_t now_ms)
{
    struct proof_call *self = call->state;
    const uint64_t anchor = json_u64(self->page, "anchor");

    if (self->record == nullptr) {
        if (!weigh_age(call))
            return;
        const struct proof_question question = {
            .owner = &call->task,
            .began_ms = now_ms,
            .by_number = true,
            .claim = {.kind = CLAIM_RECORD,
                      .space = NAMESPACE_KERNEL,
                      .seq = json_u64(self->page, "seq") & PROOF_NUMBER_MAX}};
        self->fetch = proof_fetch_new(&question, true, OBSERVE_TIMEOUT_MS / 3);
        task_soon(&call->task);
    } else if (anchor == self->check.anchor) {
        add_page(call);
    } else {
        /* The next first page has to show that there really is a newer anchor. */
        json_object_set_new(self->gather.args, "anchor",
                            json_integer((json_int_t)self->check.anchor + 1));
        self->n_restarts++;
        forget_pages(self);
        ask_again(call);
    }
}

static void step(struct apm2_call *call, uint64_t now_ms)
{
    struct proof_call *self = call->state;
    struct gather *gather = &self->gather;
    struct apm2_error_detail why;

    if (self->fetch != nullptr) {
        await_record(call, now_ms);
        return;
    }
    gather->hold_ms = self->record == nullptr ? FIRST_PAGE_HOLD_MS : 0;
    gather_collect(gather, now_ms);
    if (!gather_gather(gather, 1, now_ms))
        return;
    if (gather->answered != 0) {
        self->source = peer_set_first(gather->answered);
        (void)snprintf(gather->preferred, sizeof(gather->preferred), "%s",
                       gather_node(gather, self->source));
        self->sources |= peer_bit(self->source);
        json_decref(self->page);
        self->page = json_incref(gather->peers[self->source].answer);
        take_page(call, now_ms);
    } else if (gather_explain(gather, &why) > 0) {
        call_end(call, &why);
    }
}

static void explain_proof(struct apm2_call *call, struct apm2_error_detail *ret_detail)
{
    const struct proof_call *self = call->state;
    struct error_detail text;

    if (self->record != nullptr || self->n_restarts > 0) {
        (void)explain(
            &text, APM_OK,
            "only %zu entries have come in time, after %u restarts for newer anchors: allow "
            "more time, or prove one member",
            json_array_size(self->entries), self->n_restarts);
        (void)apm2_fail(ret_detail, APM_ERR_TIMED_OUT, text.text);
    } else if (self->fetch != nullptr) {
        proof_fetch_explain(self->fetch, ret_detail);
    } else if (self->outdated != 0 && !self->takes_stale) {
        (void)apm2_fail(ret_detail, APM_ERR_NOT_CURRENT, OUTDATED_TEXT);
    } else {
        (void)gather_explain(&self->gather, ret_detail);
    }
}

static bool select_keys(const struct apm2_observe_query *query, const char *space,
                        struct entry_key *ret_prefix, struct apm2_error_detail *ret_detail)
{
    struct wire_state_entry names = {
        .space = log_text(space), .id = log_text(query->id), .kind = log_text(query->kind)};
    const enum fold_rule rule = fold_rule_of(names.kind);
    struct buf member = {.max = OBSERVATION_BYTES_MAX};
    struct error_detail detail;

    if (query->complete && query->member != nullptr)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                         "a proof is either complete or of one member: ask for only one of them");
    if (query->member != nullptr && rule != FOLD_SET)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                         "only a set has members: give its kind, such as set:hosts");
    const enum apm_err err =
        report_encode_value(&(struct apm2_observation){.json = query->member}, &member, &detail);
    names.value = buf_span(&member);
    if (query->member != nullptr)
        entry_key_value(ret_prefix, &names);
    else
        entry_key_object(ret_prefix, RANGE_VALUE, &names);
    buf_release(&member);
    return err == APM_OK || apm2_fail(ret_detail, err, detail.text);
}

struct apm2_call *call_observation_proof(struct apm2_session *session,
                                         const struct apm2_observe_query *query,
                                         enum call_mode mode, struct apm2_error_detail *ret_detail)
{
    static const struct call_kind kind = {.state_size = sizeof(struct proof_call),
                                          .step = step,
                                          .explain = explain_proof,
                                          .stop = stop};
    const char *space = query->space != nullptr ? query->space : session->space;
    struct entry_key prefix = {.size = 0};

    if (!select_keys(query, space, &prefix, ret_detail) || !session_enter(session, ret_detail))
        return nullptr;
    struct apm2_call *call = call_new(
        session, mode, &kind, query->timeout_ms != 0 ? query->timeout_ms : OBSERVE_TIMEOUT_MS);
    struct proof_call *self = call->state;
    call->has_default_timeout = query->timeout_ms == 0;
    self->prefix = prefix;
    self->takes_stale = (query->flags & APM2_OBSERVE_STALE) != 0;
    self->is_of_member = query->member != nullptr;
    self->gather.args = json_pack("{s:s, s:s, s:s, s:s*, s:b}", "op", "proof", "namespace", space,
                                  "id", query->id, "kind", query->kind, "paged", 1);
    if (self->is_of_member)
        json_object_set_new(
            self->gather.args, "slot",
            json_of_hex(prefix.bytes + prefix.size - sizeof(struct hash), sizeof(struct hash)));
    gather_begin(&self->gather, &call->task);
    engine_unlock(session->engine);
    return call;
}
