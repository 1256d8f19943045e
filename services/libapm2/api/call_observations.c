/* Calls that read observations. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_show.h"
#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/platform/proof/proof.h"
#include "services/libapm2/api/call.h"
#include "services/libapm2/apm2_observe.h"
#include "services/libapm2/observe/gather.h"
#include "services/libapm2/observe/page_vote.h"
#include "common/platform/proof/entry_json.h"

constexpr unsigned AGAIN_MS = 100;
constexpr unsigned FILE_AGAIN_MS = 1000;
constexpr unsigned FILE_RESTARTS_MAX = 8;
constexpr unsigned WAIT_MAX_MS = 10000;
constexpr unsigned PIECE_HOLD_MS = 4000;
constexpr unsigned PAGES_OF_ONE_MAX = 512;

struct observe_call {
    struct gather gather;
    enum apm2_observe_what what;
    uint32_t copies;
    uint64_t resume_ms;
    uint64_t first; /* the peers that answered first */
    bool has_differed;
    struct page_vote vote;
    uint32_t n_restarts;
    json_t *result;                    /* so far */
    uint32_t n_pages, n_nodes, source; /* the peer of the last answer */
    struct buf file;                   /* with a maximum: its pieces are being read */
};

static void stop(struct apm2_call *call)
{
    struct observe_call *self = call->state;

    gather_release(&self->gather);
    page_vote_release(&self->vote);
    json_decref(self->result);
    buf_release(&self->file);
}

static void succeed(struct apm2_call *call, json_t *result)
{
    json_object_set_new(result, "nodes",
                        json_integer(((struct observe_call *)call->state)->n_nodes));
    call->json = json_show(result, JSON_COMPACT);
    call_end(call, nullptr);
}

static void begin_round(struct apm2_call *call, uint64_t at_ms)
{
    struct observe_call *self = call->state;

    self->first = 0;
    self->resume_ms = at_ms;
    task_at(&call->task, at_ms);
}

/* The query has changed, so earlier requests and answers are dropped. */
static void ask_again(struct apm2_call *call, uint64_t now_ms)
{
    struct observe_call *self = call->state;

    page_vote_release(&self->vote);
    gather_begin(&self->gather, &call->task);
    begin_round(call, now_ms);
}

/* What the last node sent did not match its hash. */
static void shun(struct apm2_call *call, uint64_t now_ms)
{
    struct observe_call *self = call->state;

    self->gather.shunned |= peer_bit(self->source);
    if (peer_set_count(self->gather.shunned) >= self->gather.fanout.n_peers)
        call_fail(call, APM_ERR_CORRUPT, "no node has sent what matches the recorded hash");
    else
        ask_again(call, now_ms);
}

/* ---- files ---- */

static void take_piece(struct apm2_call *call, const json_t *answer, uint64_t now_ms)
{
    struct observe_call *self = call->state;
    const size_t before = self->file.size;
    struct hash digest, recorded = {{0}};
    bool is_good = proof_base64_read(json_object_get(answer, "piece"), &self->file) &&
                   self->file.size >= before + 64u * KIB;

    (void)json_field_hex(self->result, "sha256", sizeof(recorded), &recorded);
    if (self->file.size == self->file.max) {
        (void)crypto_hash_sha256(digest.b, (const uint8_t *)buf_str(&self->file), self->file.size);
        is_good = hash_eq(&digest, &recorded);
    }
    if (is_good && self->file.size == self->file.max) {
        json_object_set_new(self->result, "base64", proof_base64_json(buf_span(&self->file)));
        succeed(call, self->result);
        return;
    }
    if (!is_good)
        buf_clear(&self->file);
    json_object_set_new(self->gather.args, "offset", json_integer((json_int_t)self->file.size));
    (is_good ? ask_again : shun)(call, now_ms);
}

/* A value that describes a file which the nodes do not hold: an empty one, or one kept elsewhere.
 */
static json_t *find_description(const json_t *values)
{
    for (size_t i = 0; i < json_array_size(values); i++) {
        json_t *value = json_object_get(json_array_get(values, i), "value");
        value = json_is_array(value) ? json_array_get(value, 0) : value;
        if (json_object_get(value, "sha256") != nullptr &&
            json_object_get(value, "size") != nullptr)
            return value;
    }
    return nullptr;
}

static void choose_file(struct apm2_call *call, uint64_t now_ms)
{
    struct observe_call *self = call->state;
    const json_t *values = json_object_get(self->result, "values");
    json_t *newest = nullptr;
    char text[320];

    for (size_t i = 0; i < json_array_size(values); i++) {
        json_t *file = json_object_get(json_array_get(values, i), "file");
        if (file != nullptr && json_u64(file, "time_ms") >= json_u64(newest, "time_ms"))
            newest = file;
    }
    const bool is_held = newest != nullptr;
    newest = is_held ? newest : find_description(values);
    if (newest == nullptr || json_u64(newest, "size") > (is_held ? APM2_FILE_BYTES_MAX : 0)) {
        (void)snprintf(text, sizeof(text),
                       "only the file's hash and size are recorded; it is kept at %s",
                       json_text(newest, "location"));
        call_fail(call, APM_ERR_NOT_FOUND,
                  newest != nullptr ? text : "no file is recorded for this id");
        return;
    }
    newest = json_pack("{s:s, s:I}", "sha256", json_text(newest, "sha256"), "size",
                       (json_int_t)json_u64(newest, "size"));
    json_decref(self->result);
    self->result = newest;
    self->file.max = json_u64(newest, "size");
    json_object_del(self->gather.args, "after");
    json_object_update_new(self->gather.args, json_pack("{s:s, s:s}", "op", "file", "sha256",
                                                        json_text(newest, "sha256")));
    self->gather.hold_ms = PIECE_HOLD_MS;
    if (self->file.max > 0) {
        ask_again(call, now_ms);
        return;
    }
    json_object_set_new(newest, "base64", json_string(""));
    succeed(call, newest);
}

/* The node that has shown the value may be the only one with its file, however slow it is. */
static bool awaits_file_holder(const struct observe_call *self)
{
    return self->file.max > 0 &&
           !peer_set_has(self->gather.refused | self->gather.shunned, self->source);
}

/* The file has been replaced since its value was read, so the call reads the new value. */
static void restart_file(struct apm2_call *call, uint64_t now_ms)
{
    struct observe_call *self = call->state;

    buf_release(&self->file);
    self->file = (struct buf){0};
    json_decref(self->result);
    self->result = nullptr;
    self->n_pages = self->n_nodes = 0;
    self->n_restarts++;
    self->gather.hold_ms = 0;
    json_object_del(self->gather.args, "offset");
    json_object_set_new(self->gather.args, "op", json_string("list"));
    ask_again(call, now_ms);
}

/* ---- answers ---- */

static void take_page_of_one(struct apm2_call *call, const json_t *answer, uint64_t now_ms)
{
    struct observe_call *self = call->state;

    if (self->result == nullptr)
        self->result = json_pack("{s:[]}", "values");
    values_json_extend(json_object_get(self->result, "values"), json_object_get(answer, "values"));
    if (++self->n_pages > PAGES_OF_ONE_MAX) {
        call_fail(call, APM_ERR_TOO_LARGE,
                  "the values have more than 64 MiB: read them as a list, page by page");
    } else if (json_text(answer, "next")[0] != 0) {
        json_object_set(self->gather.args, "after", json_object_get(answer, "next"));
        ask_again(call, now_ms);
    } else if (self->what == APM2_OBSERVE_FILE) {
        choose_file(call, now_ms);
    } else {
        succeed(call, self->result);
    }
}

static void take(struct apm2_call *call, uint32_t n_nodes, uint64_t now_ms)
{
    struct observe_call *self = call->state;
    json_t *answer = self->gather.peers[self->source].answer;
    const char *node = gather_node(&self->gather, self->source);

    (void)snprintf(self->gather.preferred, sizeof(self->gather.preferred), "%s", node);
    if (self->file.max > 0) {
        take_piece(call, answer, now_ms);
        return;
    }
    self->n_nodes = self->n_nodes == 0 || n_nodes < self->n_nodes ? n_nodes : self->n_nodes;
    if (self->what == APM2_OBSERVE_WATCH)
        json_object_set_new(answer, "cursor",
                            json_sprintf("%s:%s", node, json_text(answer, "cursor")));
    if (self->what == APM2_OBSERVE_GET || self->what == APM2_OBSERVE_FILE)
        take_page_of_one(call, answer, now_ms);
    else
        succeed(call, answer);
}

/* The nodes that were asked first also get this engine's writes first. So the answer is one of
 * theirs: the one that most nodes share. Returns how many do. */
static uint32_t choose_answer(struct observe_call *self)
{
    const struct gather *gather = &self->gather;
    uint32_t most = 0;

    for (uint32_t i = 0; i < gather->fanout.n_peers; i++) {
        uint32_t n = 0;
        for (uint32_t k = 0; peer_set_has(self->first, i) && k < gather->fanout.n_peers; k++)
            n += peer_set_has(gather->known, k) &&
                 json_equal(gather->peers[i].answer, gather->peers[k].answer);
        if (n > most)
            self->source = i;
        most = n > most ? n : most;
    }
    return most;
}

/* For answers that differ. On success, the confirmed page takes the place of the source's. */
static bool confirm_each_value(struct observe_call *self)
{
    struct gather *gather = &self->gather;
    json_t *pages = json_array();

    for (uint64_t left = self->first; left != 0; left &= left - 1)
        json_array_append(pages, gather->peers[peer_set_first(left)].answer);
    for (uint64_t left = gather->known & ~self->first; left != 0; left &= left - 1)
        json_array_append(pages, gather->peers[peer_set_first(left)].answer);
    json_t *page =
        page_vote_take(&self->vote, pages, peer_set_count(self->first), gather->fanout.n_needed);
    json_decref(pages);
    if (page == nullptr)
        return false;
    json_decref(gather->peers[self->source].answer);
    gather->peers[self->source].answer = page;
    return true;
}

/* Only values are compared. The other lists are each node's own, and a file has its hash. */
static uint32_t n_required(const struct observe_call *self)
{
    if (self->file.max > 0 || (self->what != APM2_OBSERVE_LIST && self->what != APM2_OBSERVE_GET &&
                               self->what != APM2_OBSERVE_FILE))
        return 1;
    return self->copies > 0 ? self->copies : self->gather.fanout.n_needed;
}

static void explain_read(struct apm2_call *call, struct apm2_error_detail *ret_detail)
{
    const struct observe_call *self = call->state;
    const uint32_t n_known = peer_set_count(self->gather.known);
    struct error_detail text;

    if (self->has_differed && n_known < n_required(self))
        peer_table_fail(
            engine_peers(call->task.engine),
            explain(&text, APM_ERR_NOT_CURRENT,
                    "%u of the %u nodes needed have answered: allow more time, or ask for "
                    "fewer copies",
                    n_known, n_required(self)),
            text.text, ret_detail);
    else if (self->has_differed)
        peer_table_fail(
            engine_peers(call->task.engine), APM_ERR_NOT_CURRENT,
            "too few nodes gave the same answer: the values keep changing, or nodes are cut off; "
            "ask again, or ask for fewer copies",
            ret_detail);
    else if (awaits_file_holder(self))
        peer_table_fail(engine_peers(call->task.engine), APM_ERR_TIMED_OUT,
                        "no node that has the file has sent it in time: allow more time",
                        ret_detail);
    else
        (void)gather_explain(&self->gather, ret_detail);
}

static void handle_no_answer(struct apm2_call *call, uint64_t now_ms)
{
    struct observe_call *self = call->state;
    struct gather *gather = &self->gather;
    struct apm2_error_detail why;

    if (gather_explain(gather, &why) == 0)
        return;
    const bool lacks_file = self->file.max > 0 && refusal_in(&why).err == APM_ERR_NOT_FOUND;
    if (lacks_file && awaits_file_holder(self)) {
        /* The others may get the file meanwhile. */
        fanout_call(&gather->fanout, gather->refused, now_ms + FILE_AGAIN_MS);
        fanout_send(&gather->fanout, now_ms);
    } else if (lacks_file && self->n_restarts < FILE_RESTARTS_MAX) {
        restart_file(call, now_ms);
    } else {
        call_end(call, &why);
    }
}

static void step(struct apm2_call *call, uint64_t now_ms)
{
    struct observe_call *self = call->state;
    struct gather *gather = &self->gather;

    if (now_ms < self->resume_ms) {
        task_at(&call->task, self->resume_ms);
        return;
    }
    gather_collect(gather, now_ms);
    const uint32_t n_wanted = n_required(self);
    if (n_wanted > gather->fanout.n_peers) {
        call_fail(call, APM_ERR_BAD_INPUT, "copies: fewer nodes than that are asked");
        return;
    }
    if (!gather_gather(gather, n_wanted, now_ms) && !call_is_late(call, now_ms))
        return;
    if (gather->answered == 0) {
        handle_no_answer(call, now_ms);
        return;
    }
    self->first =
        (self->first & gather->answered) != 0 ? self->first & gather->answered : gather->answered;
    const uint32_t n_agreed = choose_answer(self);
    if (n_agreed < n_wanted && !gather_gather(gather, gather->fanout.n_peers, now_ms) &&
        !call_is_late(call, now_ms))
        return;
    self->has_differed = n_agreed < n_wanted && (self->copies > 0 || !confirm_each_value(self));
    if (self->has_differed) {
        gather_repeat(gather);
        begin_round(call, now_ms + AGAIN_MS);
    } else {
        take(call, n_agreed > n_wanted ? n_agreed : n_wanted, now_ms);
    }
}

const char *call_observations_flaw(const struct apm2_observe_query *query)
{
    if (query->size < offsetof(struct apm2_observe_query, member) ||
        query->what > APM2_OBSERVE_USAGE)
        return "size: set it to sizeof(struct apm2_observe_query), and `what` to one of its values";
    if (query->what != APM2_OBSERVE_PROOF &&
        (query->member != nullptr || query->complete || query->flags != 0))
        return "member, complete and flags: are only for proofs";
    if ((query->flags & ~(uint64_t)APM2_OBSERVE_STALE) != 0)
        return "flags: must be 0 or APM2_OBSERVE_STALE";
    const bool needs_id = query->what == APM2_OBSERVE_GET || query->what == APM2_OBSERVE_FILE ||
                          query->what == APM2_OBSERVE_PROOF;
    if (query->id != nullptr ? query->id[0] == 0 || !feed_id_is_valid(log_text(query->id))
                             : needs_id)
        return "id: must be 1 to 512 printable ASCII characters, without spaces";
    if (!feed_id_is_valid(log_text(query->prefix)))
        return "prefix: must be at most 512 printable ASCII characters, without spaces";
    if (query->id != nullptr && log_text(query->prefix).size > 0)
        return "give an id or a prefix, not both";
    if (!feed_text_is_valid(log_text(query->kind), ID_BYTES_MAX, true) ||
        !feed_text_is_valid(log_text(query->space), ID_BYTES_MAX, true))
        return "kind and namespace: must be at most 64 letters, digits and . _ - : /";
    return feed_text_is_valid(log_text(query->after), 2u * KIB, true)
               ? nullptr
               : "after: is not from an earlier answer";
}

static struct apm2_call *begin_read(struct apm2_session *session,
                                    const struct apm2_observe_query *query, const json_t *prefixes,
                                    enum call_mode mode, struct apm2_error_detail *ret_detail)
{
    static const struct call_kind kind = {.state_size = sizeof(struct observe_call),
                                          .step = step,
                                          .explain = explain_read,
                                          .stop = stop};
    static const char *const ops[] = {"list", "list", "watch", "conflicts",
                                      "late", "list", "proof", "usage"};

    if (!session_enter(session, ret_detail))
        return nullptr;
    const bool is_watch = query->what == APM2_OBSERVE_WATCH;
    const uint64_t wait_ms = is_watch ? min_u64(query->wait_ms, WAIT_MAX_MS) : 0;
    const char *colon = is_watch && query->after != nullptr ? strchr(query->after, ':') : nullptr;
    struct apm2_call *call = call_new(
        session, mode, &kind,
        after_ms(wait_ms, query->timeout_ms != 0 ? query->timeout_ms : OBSERVE_TIMEOUT_MS));
    struct observe_call *self = call->state;
    call->has_default_timeout = query->timeout_ms == 0;
    self->what = query->what;
    self->copies = query->copies;
    self->gather.hold_ms = wait_ms;
    self->gather.args = json_pack(
        "{s:s, s:s, s:s*, s:s*, s:s*, s:s*, s:I, s:I, s:I}", "op", ops[query->what], "namespace",
        query->space != nullptr ? query->space : session->space, "id", query->id, "prefix",
        query->prefix, "kind", query->kind, is_watch ? "cursor" : "after",
        colon != nullptr ? colon + 1 : query->after, "limit", (json_int_t)query->limit, "since_ms",
        (json_int_t)query->since_ms, "hold_ms", (json_int_t)wait_ms);
    if (prefixes != nullptr)
        json_object_update_new(self->gather.args,
                               json_pack("{s:s+, s:o}", "op", ops[query->what], "-within",
                                         "prefixes", json_deep_copy(prefixes)));
    if (colon != nullptr)
        (void)span_to_text(span_of(query->after, (size_t)(colon - query->after)),
                           self->gather.preferred, sizeof(self->gather.preferred));
    gather_begin(&self->gather, &call->task);
    engine_unlock(session->engine);
    return call;
}

struct apm2_call *call_observations(struct apm2_session *session,
                                    const struct apm2_observe_query *query, enum call_mode mode,
                                    struct apm2_error_detail *ret_detail)
{
    struct apm2_observe_query whole;

    call_copy_options(query, sizeof(whole), &whole);
    const char *flaw = call_observations_flaw(&whole);
    if (flaw != nullptr) {
        (void)apm2_fail(ret_detail, APM_ERR_BAD_INPUT, flaw);
        return nullptr;
    }
    return whole.what == APM2_OBSERVE_PROOF
               ? call_observation_proof(session, &whole, mode, ret_detail)
               : begin_read(session, &whole, nullptr, mode, ret_detail);
}

bool apm2_call_observations(struct apm2_session *session, const struct apm2_observe_query *query,
                            struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_observations(session, query, CALL_PUBLIC, ret_detail), ret_call);
}

bool apm2_call_observations_within(struct apm2_session *session,
                                   const struct apm2_observe_query *query, const json_t *prefixes,
                                   struct apm2_call **ret_call,
                                   struct apm2_error_detail *ret_detail)
{
    const char *flaw = call_observations_flaw(query);

    if (flaw != nullptr)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, flaw);
    return call_hand_out(begin_read(session, query, prefixes, CALL_PUBLIC, ret_detail), ret_call);
}
