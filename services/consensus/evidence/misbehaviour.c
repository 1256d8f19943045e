#include "services/consensus/evidence/misbehaviour.h"

#include "common/platform/os/clock.h"

/* Evidence is judged by the set of the node's present epoch. */
static const struct validator_set *set_of(const struct misbehaviour *misbehaviour)
{
    return core_set(misbehaviour->driver->core);
}

static void on_heard(void *context, struct span message);

enum apm_err misbehaviour_start(struct misbehaviour *misbehaviour, const struct service_env *env)
{
    const struct reporter_config config = {
        .zmq = env->zmq,
        .loop = env->loop,
        .run_dir = env->run_dir,
        .n_peers = VALIDATORS_MAX,
        .heard = on_heard,
        .context = misbehaviour,
    };

    misbehaviour->history = signed_history_new(misbehaviour->roster->members->n);
    return reporter_start(&config, &misbehaviour->reporter);
}

void misbehaviour_stop(struct misbehaviour *misbehaviour)
{
    reporter_destroy(&misbehaviour->reporter);
    signed_history_destroy(&misbehaviour->history);
}

void misbehaviour_enter_epoch(struct misbehaviour *misbehaviour)
{
    signed_history_destroy(&misbehaviour->history);
    misbehaviour->history = signed_history_new(misbehaviour->roster->members->n);
}

void misbehaviour_handle(struct misbehaviour *misbehaviour, enum wire_id id, struct span frame)
{
    misbehaviour->handled = id;
    misbehaviour->frame = frame;
}

void misbehaviour_handled(struct misbehaviour *misbehaviour)
{
    misbehaviour->handled = 0; /* NOLINT(*EnumCastOutOfRange): no message has this number */
    misbehaviour->frame = span_of(nullptr, 0);
}

static void report(struct misbehaviour *misbehaviour, uint32_t peer, enum report_class class,
                   const struct evidence_bytes *evidence, struct hash about)
{
    const struct report item = {
        .peer = peer,
        .class = class,
        .at_ms = clock_wall_ms(),
        .about = about,
        .body = span_of(evidence->data, evidence->size),
    };
    report_queue_put(reporter_queue(misbehaviour->reporter), &item);
}

static void report_proof(struct misbehaviour *misbehaviour, const struct evidence_bytes *evidence)
{
    struct wire_evidence read;

    if (evidence_verify(set_of(misbehaviour), span_of(evidence->data, evidence->size), &read) !=
        EVIDENCE_PROVEN)
        return;
    metric_add(misbehaviour->metrics, METRIC_peer_refused_total, LABEL_equivocation,
               read.kind == EVIDENCE_EQUIVOCATION);
    report(misbehaviour, (uint32_t)read.validator, REPORT_PROOF, evidence, evidence_id(&read));
}

static void report_sighting(struct misbehaviour *misbehaviour,
                            const struct evidence_sighting *sighting)
{
    struct evidence_bytes evidence;
    uint8_t about[2] = {(uint8_t)sighting->kind, (uint8_t)sighting->what};

    if (evidence_sight(set_of(misbehaviour), sighting, &evidence))
        report(misbehaviour, (uint32_t)sighting->validator, REPORT_SIGHTING, &evidence,
               hash_bytes(span_of(about, sizeof(about))));
}

/* The frame under way, as far as it is to be kept. */
static void sight(struct misbehaviour *misbehaviour, uint32_t from, enum evidence_kind kind,
                  struct rank rank)
{
    if (from >= misbehaviour->roster->members->n)
        return; /* evidence names validators */
    bool is_kept = misbehaviour->frame.size <= SIGNED_MESSAGE_BYTES_MAX;
    const struct evidence_sighting sighting = {
        .kind = kind,
        .what = misbehaviour->handled != 0 ? misbehaviour->handled : WIRE_bundles,
        .validator = from,
        .rank = rank,
        .message = is_kept ? misbehaviour->frame : span_of(nullptr, 0),
    };

    report_sighting(misbehaviour, &sighting);
}

/* ---- messages with good signatures ---- */

static bool is_signed(const struct misbehaviour *misbehaviour, struct span bytes)
{
    struct signed_message read;

    return signed_message_read(set_of(misbehaviour), bytes, &read) == CERT_OK;
}

/* Up to here honest validators may have signed. */
static struct rank reach(const struct misbehaviour *misbehaviour)
{
    const struct core_view *view = &misbehaviour->driver->view;
    bool has_certificate = term_cmp(rank_term(view->high_qc), view->term) == 0;

    return (struct rank){view->term.epoch, view->term.term,
                         (has_certificate ? view->high_qc.seq : 0) + CHAIN_WINDOW};
}

/* REPLAYED: the signer's own old message again. `bytes` as evidence keeps them. */
static enum signed_history_verdict see(struct misbehaviour *misbehaviour,
                                       const struct signed_statement *seen)
{
    UNCLEARED struct evidence_bytes evidence;
    struct span earlier;

    signed_history_reach(misbehaviour->history, reach(misbehaviour));
    enum signed_history_verdict verdict =
        signed_history_add(misbehaviour->history, seen, clock_mono_ms(), &earlier);

    if (verdict != SIGNED_HISTORY_DIFFERS)
        return verdict;
    /* Other bytes may be the same statement under another signature: no offence. */
    if (evidence_pair(set_of(misbehaviour), earlier, seen->bytes, &evidence) == EVIDENCE_PROVEN)
        report_proof(misbehaviour, &evidence);
    else if (!is_signed(misbehaviour, earlier)) /* a vote that came too late to be checked */
        signed_history_replace(misbehaviour->history, seen);
    return verdict;
}

static void see_own(struct misbehaviour *misbehaviour, const struct signed_statement *seen)
{
    if (see(misbehaviour, seen) == SIGNED_HISTORY_REPLAYED)
        sight(misbehaviour, (uint32_t)seen->validator, EVIDENCE_REPLAY, seen->rank);
}

static bool knows(const struct misbehaviour *misbehaviour, const struct signed_statement *said)
{
    struct span known =
        signed_history_find(misbehaviour->history, said->what, said->validator, said->rank);

    return known.size > 0 && span_eq(known, said->bytes);
}

bool misbehaviour_knows_vote(const struct misbehaviour *misbehaviour, const struct wire_vote *vote,
                             struct span frame)
{
    return knows(misbehaviour,
                 &(struct signed_statement){WIRE_vote, vote->voter, vote->rank, frame});
}

bool misbehaviour_knows_commit_vote(const struct misbehaviour *misbehaviour,
                                    const struct wire_commit_vote *vote, struct span frame)
{
    return knows(misbehaviour,
                 &(struct signed_statement){WIRE_commit_vote, vote->voter, vote->rank, frame});
}

/* `bytes` has SIGNED_MESSAGE_BYTES_MAX, and is borrowed. */
static struct signed_statement statement_of(const struct wire_timeout *timeout, uint8_t *bytes)
{
    size_t size = signed_message_of_timeout(timeout, bytes, SIGNED_MESSAGE_BYTES_MAX);
    struct rank rank = {timeout->epoch, timeout->term, 0};

    return (struct signed_statement){WIRE_timeout, timeout->voter, rank, span_of(bytes, size)};
}

bool misbehaviour_knows_timeout(const struct misbehaviour *misbehaviour,
                                const struct wire_timeout *timeout)
{
    uint8_t bytes[SIGNED_MESSAGE_BYTES_MAX];
    struct signed_statement said = statement_of(timeout, bytes);

    return knows(misbehaviour, &said);
}

void misbehaviour_saw_vote(struct misbehaviour *misbehaviour, const struct wire_vote *vote,
                           struct span frame)
{
    see_own(misbehaviour, &(struct signed_statement){WIRE_vote, vote->voter, vote->rank, frame});
}

void misbehaviour_saw_commit_vote(struct misbehaviour *misbehaviour,
                                  const struct wire_commit_vote *vote, struct span frame)
{
    see_own(misbehaviour,
            &(struct signed_statement){WIRE_commit_vote, vote->voter, vote->rank, frame});
}

void misbehaviour_saw_timeout(struct misbehaviour *misbehaviour, const struct wire_timeout *timeout)
{
    uint8_t bytes[SIGNED_MESSAGE_BYTES_MAX];
    struct signed_statement seen = statement_of(timeout, bytes);

    see_own(misbehaviour, &seen);
}

/* Any peer that was asked for a block sends its proposal, so only the content is judged. */
void misbehaviour_saw_proposal(struct misbehaviour *misbehaviour, const struct wire_header *header,
                               const struct wire_proposal *proposal)
{
    uint8_t bytes[SIGNED_MESSAGE_BYTES_MAX];
    size_t size = signed_message_of_proposal(proposal, bytes, sizeof(bytes));

    (void)see(misbehaviour, &(struct signed_statement){WIRE_signed_header, header->author,
                                                       header->rank, span_of(bytes, size)});
}

/* From another node, through the monitor: no session of ours is to blame for it. */
static void on_heard(void *context, struct span message)
{
    struct misbehaviour *misbehaviour = context;
    struct signed_message read;

    if (signed_message_read(set_of(misbehaviour), message, &read) == CERT_OK)
        (void)see(misbehaviour,
                  &(struct signed_statement){read.what, read.validator, read.rank, message});
}

/* ---- messages that lost ---- */

static struct hash block_of(struct span bytes)
{
    struct wire_message message;

    if (wire_decode(bytes, &message) == WIRE_OK && message.id == WIRE_vote)
        return message.vote.block;
    if (message.id == WIRE_commit_vote)
        return message.commit_vote.block;
    return message.id == WIRE_signed_header ? hash_bytes(message.signed_header.header)
                                            : (struct hash){{0}};
}

static void report_loser(struct misbehaviour *misbehaviour, uint32_t validator, struct span bytes)
{
    const struct report item = {
        .peer = validator,
        .class = REPORT_LOSER,
        .at_ms = clock_wall_ms(),
        .about = hash_bytes(bytes),
        .body = bytes,
    };
    report_queue_put(reporter_queue(misbehaviour->reporter), &item);
}

void misbehaviour_committed(struct misbehaviour *misbehaviour, struct rank rank,
                            const struct hash *block)
{
    static const enum wire_id types[] = {WIRE_vote, WIRE_commit_vote, WIRE_signed_header};

    for (uint32_t v = 0; v < misbehaviour->roster->members->n; v++) {
        for (size_t i = 0; i < N_ELEMENTS(types); i++) {
            struct span bytes = signed_history_find(misbehaviour->history, types[i], v, rank);
            struct hash other = bytes.size > 0 ? block_of(bytes) : *block;
            if (!hash_eq(&other, block))
                report_loser(misbehaviour, v, bytes);
            else if (bytes.size > 0)
                peers_check_was_useful(misbehaviour->peers, v);
        }
    }
}

void misbehaviour_forgotten(struct misbehaviour *misbehaviour, const struct hash *block)
{
    const struct pooled_block *pooled = block_pool_find(misbehaviour->pool, block);

    if (pooled == nullptr)
        return;
    uint32_t author = (uint32_t)pooled->header.author;
    struct span bytes =
        signed_history_find(misbehaviour->history, WIRE_signed_header, author, pooled->header.rank);
    if (bytes.size > 0)
        report_loser(misbehaviour, author, bytes);
}

/* ---- what a session brought ---- */

void misbehaviour_bad_signature(struct misbehaviour *misbehaviour, uint32_t from)
{
    sight(misbehaviour, from, EVIDENCE_INVALID_SIGNATURE,
          (struct rank){set_of(misbehaviour)->epoch, 0, 0});
}

void misbehaviour_not_its_own(struct misbehaviour *misbehaviour, uint32_t from)
{
    uint8_t bytes[SIGNED_MESSAGE_BYTES_MAX];
    struct span frame = misbehaviour->frame;
    struct wire_timeout timeout;
    struct signed_message read;

    peers_checked(misbehaviour->peers, from);
    if (wire_decode_as(WIRE_timeout, frame, &timeout) == WIRE_OK)
        frame = span_of(bytes, signed_message_of_timeout(&timeout, bytes, sizeof(bytes)));
    enum cert_verdict verdict = signed_message_read(set_of(misbehaviour), frame, &read);
    if (verdict == CERT_BAD_SIGNATURE)
        misbehaviour_bad_signature(misbehaviour, from);
    if (verdict != CERT_OK)
        return;
    (void)see(misbehaviour,
              &(struct signed_statement){read.what, read.validator, read.rank, frame});
    sight(misbehaviour, from, EVIDENCE_REPLAY, read.rank);
}

void misbehaviour_cited(struct misbehaviour *misbehaviour, const struct wire_proposal *proposal,
                        struct span certificate)
{
    uint8_t bytes[SIGNED_MESSAGE_BYTES_MAX];
    struct evidence_bytes evidence;
    struct span header = span_of(bytes, signed_message_of_proposal(proposal, bytes, sizeof(bytes)));

    if (evidence_forgery(set_of(misbehaviour), header, certificate, &evidence) == EVIDENCE_PROVEN)
        report_proof(misbehaviour, &evidence);
}

void misbehaviour_gauges(struct misbehaviour *misbehaviour)
{
    for (uint32_t i = 0; i < misbehaviour->roster->members->n; i++) {
        uint64_t n = report_queue_drops(reporter_queue(misbehaviour->reporter), i);
        metric_add_at(misbehaviour->metrics, METRIC_reports_dropped_total, i,
                      n - misbehaviour->n_dropped[i]);
        misbehaviour->n_dropped[i] = n;
    }
    metric_set(misbehaviour->metrics, METRIC_replay_cache_entries,
               (double)signed_history_n(misbehaviour->history));
}
