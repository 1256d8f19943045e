/* Carries out the core's actions: hands each one to the part that owns its effect. */
#include "services/consensus/node.h"

#include <sodium.h>

#include "common/platform/os/log.h"
#include "common/pure/base/must.h"

/* The core numbers guests beyond all validators. Here they stand behind those that there are. */
static uint32_t place_of(uint32_t number)
{
    return number >= OUTSIDER(0) && number < OUTSIDER(OUTSIDERS_MAX) ? number - OUTSIDER(0)
                                                                     : number;
}

static void send_certificate(struct node *node, uint32_t to, enum certificate_kind kind,
                             const void *certificate)
{
    static const size_t max = ENTRY_BYTES_MAX;
    uint8_t body[ENTRY_BYTES_MAX];
    size_t size = 0;

    switch (kind) {
    case CERTIFICATE_QC:
        size = qc_encode(certificate, body, max);
        break;
    case CERTIFICATE_CC:
        size = cc_encode(certificate, body, max);
        break;
    case CERTIFICATE_ENTRY:
        size = entry_encode(certificate, body, max);
        break;
    case CERTIFICATE_EPOCH:
        size = epoch_proof_encode(certificate, body, max);
        break;
    }
    MUST(size > 0);
    struct wire_certificate message = {.kind = kind, .body = span_of(body, size)};
    peers_send(&node->peers, to, WIRE_certificate, &message);
}

static void send_timeout(struct node *node, const struct action *action)
{
    uint8_t body[QC_BYTES_MAX];
    struct wire_timeout message = action->send.timeout.timeout;

    message.high_qc = span_of(body, qc_encode(action->send.timeout.high_qc, body, sizeof(body)));
    peers_send(&node->peers, place_of(action->send.to), WIRE_timeout, &message);
}

static void send_rank_answer(struct node *node, const struct action *action)
{
    uint8_t vote[512], commit_vote[512], timeout[512];
    struct wire_rank_answer message = {.nonce = action->send.rank_answer.nonce,
                                       .epoch = action->send.rank_answer.epoch};

    if (action->send.rank_answer.vote != nullptr)
        message.vote = span_of(
            vote, wire_encode(WIRE_vote, action->send.rank_answer.vote, vote, sizeof(vote)));
    if (action->send.rank_answer.commit_vote != nullptr)
        message.commit_vote =
            span_of(commit_vote, wire_encode(WIRE_commit_vote, action->send.rank_answer.commit_vote,
                                             commit_vote, sizeof(commit_vote)));
    if (action->send.rank_answer.timeout != nullptr) {
        struct wire_timeout bare = *action->send.rank_answer.timeout;
        bare.high_qc = span_of(nullptr, 0); /* the signature does not cover it */
        message.timeout =
            span_of(timeout, wire_encode(WIRE_timeout, &bare, timeout, sizeof(timeout)));
    }
    peers_send(&node->peers, place_of(action->send.to), WIRE_rank_answer, &message);
}

static void send_proposal(struct node *node, const struct action *action)
{
    struct pooled_block *block = block_pool_find(&node->pool, &action->send.proposal);

    if (block != nullptr && !block->is_sent)
        peers_send_frame(&node->peers, place_of(action->send.to),
                         span_of(block->proposal, block->proposal_size));
    if (block != nullptr)
        block->is_sent = false;
}

static void act_send(struct node *node, const struct action *action)
{
    uint32_t to = place_of(action->send.to);

    switch (action->send.kind) {
    case SEND_PROPOSAL:
        send_proposal(node, action);
        break;
    case SEND_VOTE:
        votes_saw(&node->status, action->send.vote.rank, node->roster.self);
        peers_send(&node->peers, to, WIRE_vote, &action->send.vote);
        break;
    case SEND_COMMIT_VOTE:
        votes_sent_commit_vote(&node->status, action->send.commit_vote.rank);
        peers_send(&node->peers, to, WIRE_commit_vote, &action->send.commit_vote);
        break;
    case SEND_TIMEOUT:
        send_timeout(node, action);
        break;
    case SEND_QC:
        send_certificate(node, to, CERTIFICATE_QC, action->send.qc);
        break;
    case SEND_CC:
        send_certificate(node, to, CERTIFICATE_CC, action->send.cc);
        break;
    case SEND_ENTRY:
        send_certificate(node, to, CERTIFICATE_ENTRY, action->send.entry);
        break;
    case SEND_HEARTBEAT:
        probe_send_heartbeat(&node->peers, to, &action->send.heartbeat, status_duty(&node->status));
        break;
    case SEND_RANK_QUERY: {
        struct wire_rank_query query = {.nonce = action->send.nonce};
        peers_send(&node->peers, to, WIRE_rank_query, &query);
        break;
    }
    case SEND_RANK_ANSWER:
        send_rank_answer(node, action);
        break;
    case SEND_CHECKPOINT:
        peers_send(&node->peers, to, WIRE_checkpoint, &action->send.checkpoint);
        break;
    case SEND_TRANSFER:
        peers_send(&node->peers, to, WIRE_transfer, &action->send.transfer);
        break;
    case SEND_EPOCH_PROOF:
        epochs_send(&node->epochs, to, action->send.epoch_proof.after);
        break;
    }
}

/* Any of them, another one each time, so that a peer that withholds the block only delays it. */
static uint32_t one_of(uint64_t signers)
{
    uint32_t nth = randombytes_uniform((uint32_t)__builtin_popcountll(signers));

    while (nth-- > 0)
        signers &= signers - 1;
    return (uint32_t)__builtin_ctzll(signers);
}

static void act_need_block(struct node *node, const struct action *action)
{
    struct wire_block_request request = {.block = action->need.block};
    uint32_t from = place_of(action->need.from);

    if (node->sync.fetch.is_active && line_is_far_behind(&node->peers))
        return;
    if (from < VALIDATORS_MAX && from != node->roster.self) {
        peers_send(&node->peers, from, WIRE_block_request, &request);
        return;
    }
    uint64_t signers = action->need.signers & ~(UINT64_C(1) << node->roster.self);
    if (signers == 0)
        peers_send(&node->peers, TO_ALL, WIRE_block_request, &request);
    else
        peers_send(&node->peers, one_of(signers), WIRE_block_request, &request);
}

/* The epoch begins before the first note about it, so that the log has its validators' names. */
static void enter_epochs(struct node *node)
{
    for (uint32_t i = 0; i < node->driver.actions->n; i++) {
        if (node->driver.actions->list[i].kind != ACTION_EPOCH)
            continue;
        epochs_enter(&node->epochs, node->driver.actions->list[i].epoch);
        node_begin_epoch(node);
    }
}

static void act_note(struct node *node, const struct action *action)
{
    if (action->note.kind == NOTE_EPOCH_ENTERED)
        enter_epochs(node);
    else if (action->note.kind == NOTE_RECOVERY_REFUSED)
        recovery_was_refused(&node->epochs);
    notes_take(&node->status, action);
}

static void act_commit(struct node *node, const struct action *action)
{
    const struct commit_entry *entry =
        commit_append(&node->committer, action, sync_staged(&node->sync, &action->commit.block));

    votes_committed(&node->status, &entry->header, action->commit.proof);
}

static void act(struct node *node, const struct action *action)
{
    switch (action->kind) {
    case ACTION_PERSIST:
        persist_ask(&node->persister, action, payload_built(&node->payloads));
        break;
    case ACTION_SEND:
        act_send(node, action);
        break;
    case ACTION_BUILD:
        payload_build(&node->payloads, action);
        break;
    case ACTION_NEED_PAYLOAD:
        payload_wanted(&node->payloads, &action->need.block);
        break;
    case ACTION_NEED_BLOCK:
        act_need_block(node, action);
        break;
    case ACTION_COMMIT:
        misbehaviour_committed(&node->misbehaviour, action->commit.rank, &action->commit.block);
        act_commit(node, action);
        break;
    case ACTION_SYNC:
        sync_begin(&node->sync, place_of(action->sync.from));
        break;
    case ACTION_FORGET:
        misbehaviour_forgotten(&node->misbehaviour, &action->forget);
        notes_forgotten(&node->status, &action->forget);
        payload_forget(&node->payloads, &action->forget);
        break;
    case ACTION_CHECKPOINT:
        LOG_DEBUG("checkpoint", F_U64("height", action->checkpoint.height),
                  F_HASH("state_root", &action->checkpoint.root));
        break;
    case ACTION_ACCUSE:
        notes_accuse(&node->status, action);
        break;
    case ACTION_NEED_CONFIG:
        change_wanted(&node->payloads, &action->need.block);
        break;
    case ACTION_EPOCH:
        break; /* act_note() */
    case ACTION_NOTE:
        act_note(node, action);
        break;
    }
}

void act_on_input(void *context, const struct input *input)
{
    struct node *node = context;

    blocks_saw_input(&node->status, input);
}

void act_on_actions(void *context, const struct actions *actions)
{
    struct node *node = context;

    blocks_saw_certificate(&node->status);
    for (uint32_t i = 0; i < actions->n; i++) {
        blocks_saw_action(&node->status, &actions->list[i]);
        act(node, &actions->list[i]);
    }
}
