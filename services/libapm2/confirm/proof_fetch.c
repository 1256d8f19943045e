#include "services/libapm2/confirm/proof_fetch.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/base/failure.h"
#include "services/libapm2/confirm/proof_pick.h"

/* Both count from the first query that could be sent, and grow with the round trip.
 * Until all peers are asked, and f + 1 signers will do although their times or ends differ. */
constexpr unsigned GRACE_MS = 300;
/* Until silent validators are not waited for any more. */
constexpr unsigned PATIENCE_MS = 3000;
constexpr unsigned PIECE_MAX_MS = 30000;
/* Of a certified proof without content and epochs. Signatures take much less. */
constexpr unsigned SMALL_PROOF_BYTES = 4000;

struct proof_fetch {
    struct proof_question question;
    bool wants_content;
    uint64_t patience_ms;
    uint64_t piece_ms; /* how long a peer may take for a piece of the content */
    struct fanout fanout;
    struct proof_witness witnesses[VALIDATORS_MAX];
    struct apm2_error_detail refusal; /* that f + 1 validators agree on */

    /* The proof that lacks only its content. */
    struct proof *draft;
    uint64_t sources; /* peers that vouch for the draft and have not failed to send content */
    uint64_t failed_sources;
    uint32_t source;      /* the one that is asked for it */
    uint64_t piece_by_ms; /* 0: no piece is asked for */
    bool has_content;
    struct buf content;
};

static struct engine *engine_of(const struct proof_fetch *fetch)
{
    return fetch->question.owner->engine;
}

static void drop_draft(struct proof_fetch *fetch)
{
    fetch->piece_by_ms = 0;
    fetch->has_content = false;
    proof_destroy(&fetch->draft);
    buf_clear(&fetch->content);
}

static void assign_witnesses(struct proof_fetch *fetch)
{
    drop_draft(fetch);
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        proof_witness_release(&fetch->witnesses[i]);
        fetch->witnesses[i] = (struct proof_witness){.peer = i, .certificate = "small"};
    }
}

/* ---- the draft ---- */

static const struct lineage *lineage_of(const struct proof_fetch *fetch, uint32_t peer)
{
    return proof_witness_lineage(&fetch->witnesses[peer], engine_of(fetch)->cluster);
}

/* nullptr: none, or one of an epoch that is known to be over, whose keys may have been given away.
 */
static const struct proof *answer_of(const struct proof_fetch *fetch, uint32_t peer)
{
    const struct proof *answer = fetch->witnesses[peer].answer;
    uint64_t newest = engine_of(fetch)->cluster->newest->members.set.epoch;

    return answer != nullptr && answer->epoch >= newest ? answer : nullptr;
}

/* A certificate is also good for history that a recovery has cut, so the later epochs are asked. */
static bool has_certificate(const struct proof_fetch *fetch, uint32_t peer)
{
    const struct proof_witness *witness = &fetch->witnesses[peer];
    const struct proof *proof = witness->certified;
    const struct lineage *lineage = lineage_of(fetch, peer);

    if (answer_of(fetch, peer) == nullptr || proof == nullptr || !proof->has_certificate ||
        fetch->question.with_party || !claim_eq(&proof->claim, &witness->answer->claim) ||
        (proof->claim.kind == CLAIM_BUNDLE && !fetch->wants_content))
        return false;
    for (uint32_t i = 0; i < lineage->n; i++)
        if (lineage->epochs[i].set.epoch > proof->epoch &&
            lineage->epochs[i].height < proof->claim.height)
            return false;
    const struct lineage_epoch *epoch = lineage_find(lineage, proof->epoch);
    return epoch != nullptr && proof_check_evidence(proof, epoch) == PROOF_VALID;
}

static bool is_small(const struct proof *proof)
{
    char *text = proof_to_text(proof);
    bool fits = strlen(text) <= SMALL_PROOF_BYTES;

    free(text);
    return fits;
}

/* Of the peer's proof, only the claim, the evidence and an object's value are kept. */
static void begin_draft(struct proof_fetch *fetch, struct proof **proof, uint32_t peer,
                        uint64_t sources)
{
    struct proof *draft = *proof;

    *proof = nullptr;
    draft->chain = engine_of(fetch)->cluster->genesis->chain;
    if (draft->claim.kind == CLAIM_OBJECT)
        MUST(buf_append_span(&fetch->content, draft->content));
    draft->content = span_of(nullptr, 0);
    json_decref(draft->epochs);
    draft->epochs = lineage_proofs(lineage_of(fetch, peer), draft->epoch, 0);
    fanout_cancel(&fetch->fanout, UINT64_MAX);
    fetch->draft = draft;
    fetch->sources = sources;
    fetch->source = peer;
}

/* A holder may change between two honest answers, and so may the member that is known for a
 * plain write. A record never does. */
static void doubt_others(const struct proof_fetch *fetch, const struct claim *agreed)
{
    const bool is_fixed = agreed->kind == CLAIM_RECORD && !fetch->question.with_party;

    for (uint32_t i = 0; i < fetch->fanout.n_peers && is_fixed; i++)
        if (answer_of(fetch, i) != nullptr && !claim_eq(&answer_of(fetch, i)->claim, agreed))
            peer_table_doubt(engine_peers(engine_of(fetch)), i);
}

static void draft_agreed(struct proof_fetch *fetch, uint64_t peers)
{
    uint32_t first = (uint32_t)__builtin_ctzll(peers);

    doubt_others(fetch, &fetch->witnesses[first].answer->claim);
    for (uint64_t left = peers; left != 0; left &= left - 1) {
        struct proof_witness *witness = &fetch->witnesses[__builtin_ctzll(left)];
        if (witness->certified != nullptr && witness->certified->epoch == witness->answer->epoch &&
            is_small(witness->certified) && has_certificate(fetch, witness->peer)) {
            begin_draft(fetch, &witness->certified, witness->peer, peers);
            return;
        }
    }
    begin_draft(fetch, &fetch->witnesses[first].answer, first, peers);
    for (uint64_t left = peers & (peers - 1); left != 0; left &= left - 1)
        fetch->draft->signatures[fetch->draft->n_signatures++] =
            fetch->witnesses[__builtin_ctzll(left)].answer->signatures[0];
}

static void draft_alone(struct proof_fetch *fetch)
{
    for (uint32_t i = 0; i < fetch->fanout.n_peers && fetch->draft == nullptr; i++) {
        struct proof_witness *witness = &fetch->witnesses[i];
        if (has_certificate(fetch, i)) {
            begin_draft(fetch, &witness->certified, i, UINT64_C(1) << i);
            return;
        }
        proof_destroy(&witness->certified);
        if (strcmp(witness->certificate, "any") != 0 && witness->answer != nullptr) {
            fanout_cancel(&fetch->fanout, peer_bit(i));
            fanout_call(&fetch->fanout, peer_bit(i), 0);
        }
        witness->certificate = "any";
    }
}

/* ---- asking ---- */

static struct proof_pick pick(const struct proof_fetch *fetch)
{
    struct proof_vote votes[VALIDATORS_MAX] = {{nullptr, 0}};

    for (uint32_t i = 0; i < fetch->fanout.n_peers; i++) {
        const struct proof *answer = answer_of(fetch, i);
        const struct lineage_epoch *epoch =
            answer != nullptr ? lineage_find(lineage_of(fetch, i), answer->epoch) : nullptr;
        if (epoch != nullptr)
            votes[i] = (struct proof_vote){answer, faulty_max(epoch->set.n) + 1};
    }
    return proof_pick(votes, fetch->fanout.n_peers);
}

/* The peers that have answered or failed. */
static uint64_t heard_peers(const struct proof_fetch *fetch)
{
    uint64_t peers = 0;

    for (uint32_t i = 0; i < fetch->fanout.n_peers; i++)
        if (fetch->witnesses[i].answer != nullptr || fetch->witnesses[i].has_failed)
            peers |= peer_bit(i);
    return peers;
}

static uint32_t count_answers(const struct proof_fetch *fetch)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < fetch->fanout.n_peers; i++)
        n += answer_of(fetch, i) != nullptr;
    return n;
}

/* Some refusals are true of the whole cluster. Others are true only of those that refuse, and count
 * when nobody else is left to ask. */
static bool is_refused(struct proof_fetch *fetch, bool is_last_resort)
{
    for (uint32_t i = 0; i < fetch->fanout.n_peers; i++) {
        const struct apm2_error_detail *refusal = &fetch->witnesses[i].refusal;
        uint32_t n_alike = 0;
        for (uint32_t k = 0; k < fetch->fanout.n_peers; k++)
            n_alike += strcmp(fetch->witnesses[k].refusal.error, refusal->error) == 0;
        const enum apm_err err = apm_err_named(refusal->error);
        bool counts = err == APM_ERR_NOT_FOUND || err == APM_ERR_DENIED ||
                      err == APM_ERR_BAD_INPUT || err == APM_ERR_TOO_LARGE ||
                      (is_last_resort && err == APM_ERR_PRUNED);
        if (counts && n_alike >= fetch->fanout.n_needed) {
            fetch->refusal = *refusal;
            return true;
        }
    }
    return false;
}

/* False: it is refused. */
static bool gather(struct proof_fetch *fetch, uint64_t now_ms)
{
    const struct proof_question *question = &fetch->question;
    const struct peer_table *peers = engine_peers(engine_of(fetch));

    if (fetch->fanout.reached == 0)
        fetch->question.began_ms = now_ms;
    uint64_t grace_ms = question->began_ms + GRACE_MS + peers->allowance_ms;
    uint64_t patience_ms = question->began_ms + fetch->patience_ms + 2 * peers->allowance_ms;
    bool is_late = now_ms >= grace_ms || (peer_table_usual(peers) & ~heard_peers(fetch)) == 0;

    fanout_call(&fetch->fanout, is_late ? UINT64_MAX : peer_table_usual(peers), now_ms);
    if (now_ms < grace_ms)
        task_at(question->owner, grace_ms);
    if (now_ms < patience_ms)
        task_at(question->owner, patience_ms);

    bool is_exhausted = now_ms >= patience_ms || heard_peers(fetch) == peer_table_all(peers);
    const struct proof_pick picked = pick(fetch);
    if (picked.peers != 0 && (picked.is_close || is_late))
        draft_agreed(fetch, picked.peers);
    else if (is_exhausted && !claim_is_of_present(&question->claim) && !question->with_party)
        draft_alone(fetch);
    /* A liar's signed answer must not put a refusal off for ever. */
    return fetch->draft != nullptr ||
           !is_refused(fetch, is_exhausted && (count_answers(fetch) == 0 ||
                                               now_ms >= patience_ms + fetch->patience_ms / 2));
}

/* ---- the content ---- */

static struct fanout_query ask_piece(const struct proof_fetch *fetch)
{
    json_t *args = proof_question_args(&fetch->question);

    MUST(json_object_update_new(args, json_pack("{s:b, s:I}", "stale", 1, "content_from",
                                                (json_int_t)fetch->content.size)) == 0);
    return fanout_query_of("record_proof", args);
}

/* False: the answer is no such piece. Only full pieces count, or a liar could send byte by byte. */
static bool take_piece(struct proof_fetch *fetch, const char *answer)
{
    json_t *body = answer != nullptr ? answer_read(answer) : nullptr;
    size_t before = fetch->content.size;
    uint64_t size = 0;
    bool is_piece = json_field_u64(body, "size", LARGE_BUNDLE_BYTES_MAX, &size) && size > before &&
                    proof_base64_read(json_object_get(body, "piece"), &fetch->content) &&
                    fetch->content.size == min_u64(size, before + PROOF_PIECE_BYTES);

    json_decref(body);
    fetch->has_content = is_piece && fetch->content.size == size;
    return is_piece;
}

/* The next peer that vouches for the draft is asked, or the draft is given up. */
static void change_source(struct proof_fetch *fetch, uint64_t now_ms)
{
    proof_witness_distrust(&fetch->witnesses[fetch->source]);
    fanout_cancel(&fetch->fanout, UINT64_MAX);
    fetch->failed_sources |= peer_bit(fetch->source);
    fetch->piece_by_ms = 0;
    fetch->has_content = false;
    buf_clear(&fetch->content);
    fetch->sources &= ~(UINT64_C(1) << fetch->source);
    if (fetch->sources != 0)
        fetch->source = (uint32_t)__builtin_ctzll(fetch->sources);
    else
        drop_draft(fetch);
    for (; fetch->draft == nullptr && fetch->failed_sources != 0;
         fetch->failed_sources &= fetch->failed_sources - 1)
        fanout_retry(&fetch->fanout, peer_set_first(fetch->failed_sources), now_ms);
    task_soon(fetch->question.owner);
}

static void fetch_content(struct proof_fetch *fetch, uint64_t now_ms)
{
    if (fetch->piece_by_ms == 0)
        fetch->piece_by_ms = now_ms + fetch->piece_ms + engine_stretch_ms(engine_of(fetch));
    if (now_ms >= fetch->piece_by_ms &&
        peer_set_has(fanout_travelling(&fetch->fanout), fetch->source))
        fetch->piece_by_ms = now_ms + LINK_TRANSFER_POLL_MS;
    if (now_ms >= fetch->piece_by_ms || peer_set_has(fetch->fanout.unsent, fetch->source)) {
        change_source(fetch, now_ms);
        return;
    }
    fanout_call(&fetch->fanout, peer_bit(fetch->source), now_ms);
    task_at(fetch->question.owner, fetch->piece_by_ms);
}

/* ---- the fanout: it asks for claims until there is a draft, and then for the content ---- */

static void reset(struct fanout *fanout, uint64_t)
{
    struct proof_fetch *fetch = OWNER_OF(fanout, struct proof_fetch, fanout);

    fetch->failed_sources = 0;
    assign_witnesses(fetch);
}

static struct fanout_query query(struct fanout *fanout, uint32_t peer)
{
    const struct proof_fetch *fetch = OWNER_OF(fanout, struct proof_fetch, fanout);

    return fetch->draft != nullptr ? ask_piece(fetch)
                                   : proof_witness_query(&fetch->witnesses[peer], &fetch->question);
}

static enum fanout_verdict hear(struct fanout *fanout, uint32_t peer, struct request **reply,
                                uint64_t now_ms)
{
    struct proof_fetch *fetch = OWNER_OF(fanout, struct proof_fetch, fanout);

    if (fetch->draft != nullptr) {
        fetch->piece_by_ms = take_piece(fetch, (*reply)->answer) ? 0 : now_ms;
        return FANOUT_HEARD;
    }
    uint64_t ask_ms = proof_witness_hear(&fetch->witnesses[peer], &fetch->question, *reply, now_ms);
    fanout_call(fanout, peer_bit(peer), ask_ms);
    return ask_ms == CLOCK_NEVER ? FANOUT_RETRY : FANOUT_HEARD;
}

/* A node gives up on a read after 4 s. */
static const struct fanout_rules rules = {RETRY_PATIENCE_MS, reset, query, hear};

struct proof_fetch *proof_fetch_new(const struct proof_question *question, bool wants_content,
                                    uint64_t timeout_ms)
{
    struct proof_fetch *fetch = mem_new(1, sizeof(*fetch));
    struct apm2_cluster *cluster = question->owner->engine->cluster;

    fetch->question = *question;
    fetch->wants_content = wants_content;
    fetch->patience_ms = min_u64(PATIENCE_MS, timeout_ms / 2);
    fetch->piece_ms = min_u64(PIECE_MAX_MS, timeout_ms / 3);
    buf_init(&fetch->content, LARGE_BUNDLE_BYTES_MAX);
    fetch->fanout = (struct fanout){.owner = question->owner, .rules = &rules};
    if (cluster->lineage.n == 0)
        lineage_init(&cluster->lineage, cluster->genesis);
    return fetch;
}

void proof_fetch_free(struct proof_fetch **fetch)
{
    if (*fetch == nullptr)
        return;
    assign_witnesses(*fetch);
    fanout_release(&(*fetch)->fanout);
    buf_release(&(*fetch)->content);
    free(*fetch);
    *fetch = nullptr;
}

/* ---- the end ---- */

/* nullptr: the draft does not verify. */
static char *verified_text(struct proof_fetch *fetch)
{
    fetch->draft->content = buf_span(&fetch->content);
    char *text = proof_to_text(fetch->draft);
    json_t *report = proof_verify(span_of(text, strlen(text)), engine_of(fetch)->cluster->genesis,
                                  &(struct proof_demands){nullptr, 0});
    bool is_valid = json_is_true(json_object_get(report, "valid"));

    json_decref(report);
    if (is_valid)
        return text;
    free(text);
    return nullptr;
}

enum proof_fetch_state proof_fetch_step(struct proof_fetch *fetch, uint64_t now_ms, char **ret_text)
{
    fanout_collect(&fetch->fanout, now_ms);
    if (fetch->draft == nullptr && !gather(fetch, now_ms))
        return PROOF_FETCH_REFUSED;
    if (fetch->draft == nullptr || (fetch->wants_content && !fetch->has_content)) {
        if (fetch->draft != nullptr)
            fetch_content(fetch, now_ms);
        fanout_send(&fetch->fanout, now_ms);
        return PROOF_FETCH_OPEN;
    }
    char *text = verified_text(fetch);
    if (text == nullptr) {
        change_source(fetch, now_ms);
        return PROOF_FETCH_OPEN;
    }
    proof_witness_share_epochs(&fetch->witnesses[fetch->source], engine_of(fetch)->cluster);
    *ret_text = text;
    return PROOF_FETCH_DONE;
}

static const char *last_refusal(const struct proof_fetch *fetch)
{
    for (uint32_t i = 0; i < fetch->fanout.n_peers; i++)
        if (fetch->witnesses[i].refusal.error[0] != 0)
            return fetch->witnesses[i].refusal.text;
    return "";
}

void proof_fetch_explain(const struct proof_fetch *fetch, struct apm2_error_detail *ret_detail)
{
    const char *refusal = last_refusal(fetch);
    uint32_t n_answers = count_answers(fetch);
    bool lacks_content = fetch->question.claim.kind == CLAIM_BUNDLE && !fetch->wants_content &&
                         !fetch->question.with_party;
    char text[sizeof(ret_detail->text)];

    if (fetch->refusal.error[0] != 0) {
        *ret_detail = fetch->refusal;
    } else if (fetch->draft != nullptr) {
        (void)apm2_fail(ret_detail, APM_ERR_TIMED_OUT, "no validator sent the content in time");
    } else if (heard_peers(fetch) == 0) {
        peer_table_fail(engine_peers(engine_of(fetch)), APM_ERR_UNREACHABLE,
                        "no validator has answered in time", ret_detail);
    } else if (n_answers >= fetch->fanout.n_needed) {
        (void)apm2_fail(
            ret_detail, APM_ERR_UNDECIDED,
            "too few validators signed the same: the holder or object keeps changing, their "
            "clocks differ, or one of them lies; try again");
    } else {
        (void)snprintf(text, sizeof(text),
                       "%u of the %u validators that a proof needs have signed%s%.160s", n_answers,
                       fetch->fanout.n_needed, refusal[0] != 0 ? "; a validator says: " : "",
                       refusal);
        peer_table_fail(engine_peers(engine_of(fetch)), APM_ERR_NOT_CURRENT, text, ret_detail);
    }
    size_t size = strlen(ret_detail->text);
    if (lacks_content && n_answers > 0 && n_answers < fetch->fanout.n_needed)
        (void)snprintf(ret_detail->text + size, sizeof(ret_detail->text) - size,
                       "; with its content, one validator may be enough");
}
