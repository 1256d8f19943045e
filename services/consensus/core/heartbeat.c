/* Heartbeats, their answers, and what is sent again because of them: any message may be lost, so
 * with each heartbeat everything that still matters is sent once more. */
#include "services/consensus/core/core_state.h"

/* A leader that cannot persist must not look alive: its followers would wait for it. What waits
 * behind another write is not stuck. */
static bool is_storage_stuck(const struct core *core)
{
    uint64_t patience_ms =
        pacemaker_back_off_ms(core, 2 * core->config.heartbeat_ms, core->config.backoff_max_ms / 2);

    if (core->n_persists == 0)
        return false;
    bool has_waited = core->written_ms > core->persists[0].issued_ms;
    uint64_t since_ms = has_waited ? core->written_ms : core->persists[0].issued_ms;
    return core->now_ms > since_ms + patience_ms;
}

static bool leads(const struct core *core)
{
    return core->leader == core->config.self && core_may_sign(core) && !is_storage_stuck(core) &&
           term_cmp(core->record.timed_out, core->cur) < 0;
}

/* Whose checkpoint of our committed block is here, a bit each. */
static uint64_t held_checkpoints(const struct core *core)
{
    uint64_t held = 0;

    for (uint32_t i = 0; i < core->config.set.n; i++)
        if (core->peers[i].has_checkpoint &&
            core->peers[i].checkpoint.height >= core->committed.height)
            held |= UINT64_C(1) << i;
    return held;
}

void heartbeat_send(struct core *core, uint32_t to, enum heartbeat_kind kind)
{
    struct action *action = emit_send(core, SEND_HEARTBEAT, to);

    action->send.heartbeat = (struct wire_heartbeat){
        .reply = kind | (cold_start_is_announced(core) ? HEARTBEAT_COLD : 0),
        .epoch = core->cur.epoch,
        .term = core->cur.term,
        .high = core->record.high_qc.rank,
        .committed = commit_rank(core),
        .committed_height = core->committed.height,
        .executed_height = core->executed_height,
        .checkpoints = held_checkpoints(core),
        .timed_out = core->record.timed_out.term,
        .sent_ms = core->wall_ms,
    };
}

static bool is_live_term(const struct core *core, struct rank rank)
{
    return term_cmp(rank_term(rank), core->cur) == 0 &&
           term_cmp(core->record.timed_out, core->cur) < 0;
}

/* Over a long line it is on its way, and what it brings about has not come back yet. */
static bool is_under_way(const struct core *core, uint64_t sent_ms)
{
    return core->now_ms < sent_ms + 2 * core->config.heartbeat_ms;
}

/* Our vote while its block has no certificate, our commit vote while it is not committed. */
static void resend_votes(struct core *core, struct rank their_high, struct rank their_committed)
{
    if (core->has_own_vote && is_live_term(core, core->own_vote.rank) &&
        rank_cmp(core->own_vote.rank, their_high) > 0 && !is_under_way(core, core->vote_sent_ms))
        vote_send_own(core);
    if (core->has_own_commit_vote && is_live_term(core, core->own_commit_vote.rank) &&
        rank_cmp(core->own_commit_vote.rank, their_committed) > 0 &&
        !is_under_way(core, core->commit_vote_sent_ms))
        vote_send_own_commit(core);
}

/* The newest block of ours that has no certificate yet, same bytes. */
static void resend_proposal(struct core *core)
{
    const struct hash *id = &core->record.last_proposal_id;
    bool is_open = term_cmp(rank_term(core->record.last_proposal), core->cur) == 0 &&
                   rank_cmp(core->record.last_proposal, core->record.high_qc.rank) > 0;

    if (is_open && core->has_own_vote && hash_eq(&core->own_vote.block, id) &&
        chain_find(core, id) != nullptr && !is_under_way(core, core->proposal_sent_ms))
        core_send_proposal(core, id);
}

/* Every validator reports that it is alive and how far it is, leader or not. Without a leader,
 * this is how validators that are behind are found and helped. */
static void show_presence(struct core *core)
{
    if (core->now_ms < core->presence_ms + core->config.round_timeout_ms / 2)
        return;
    core->presence_ms = core->now_ms;
    heartbeat_send(core, TO_ALL, HEARTBEAT_PRESENCE);
}

void heartbeat_tick(struct core *core)
{
    if (core->now_ms < core->heartbeat_sent_ms + core->config.heartbeat_ms)
        return;
    core->heartbeat_sent_ms = core->now_ms;
    if (!leads(core)) {
        show_presence(core);
        return;
    }
    heartbeat_send(core, TO_ALL, HEARTBEAT_LEADER);
    resend_proposal(core);
    resend_votes(core, core->record.high_qc.rank, commit_rank(core));
}

/* The longest pause between two resends, in heartbeats. */
constexpr unsigned RESEND_PAUSE_MAX = 16;

/* Is it time to send it again? Notes that it was sent. */
static bool resend_is_due(const struct core *core, struct resend *resend)
{
    uint64_t longest_ms = RESEND_PAUSE_MAX * core->config.heartbeat_ms;
    uint64_t next_ms = resend->pause_ms == 0 ? core->config.heartbeat_ms / 2 : 2 * resend->pause_ms;

    if (resend->sent_ms != 0 && core->now_ms < resend->sent_ms + resend->pause_ms)
        return false;
    resend->sent_ms = core->now_ms;
    resend->pause_ms = next_ms < longest_ms ? next_ms : longest_ms;
    return true;
}

bool heartbeat_may_help(struct core *core, uint32_t peer)
{
    if (peer < core->config.set.n)
        return resend_is_due(core, &core->peers[peer].help);
    if (peer >= OUTSIDER(0) && peer < OUTSIDER(OUTSIDERS_MAX))
        return resend_is_due(core, &core->outsider_help[peer - OUTSIDER(0)]);
    return false;
}

/* What a member says of itself. If it has come further, something arrives there. */
static void note_position(struct peer *peer, const struct wire_heartbeat *beat)
{
    if (beat->committed_height > peer->committed_height || beat->term > peer->term ||
        rank_cmp(beat->high, peer->high) > 0)
        peer->help.pause_ms = peer->checkpoint_to.pause_ms = 0;
    peer->committed_height = beat->committed_height;
    peer->term = beat->term;
    peer->high = beat->high;
}

void heartbeat_help(struct core *core, uint32_t peer, struct rank its_high, struct term its_term,
                    struct rank its_committed)
{
    struct rank proven = commit_proof_rank(&core->best_proof);
    bool lacks_qc = rank_cmp(core->record.high_qc.rank, its_high) > 0;
    bool lacks_proof = rank_cmp(proven, its_committed) > 0;
    bool lacks_term =
        term_cmp(core->cur, its_term) > 0 &&
        (core->record.entry.kind == ENTRY_TC || core->record.entry.kind == ENTRY_HANDOFF);

    if ((!lacks_qc && !lacks_proof && !lacks_term) || !heartbeat_may_help(core, peer))
        return;
    if (lacks_term)
        emit_send(core, SEND_ENTRY, peer)->send.entry = &core->record.entry;
    if (lacks_qc)
        emit_send(core, SEND_QC, peer)->send.qc = &core->record.high_qc;
    if (!lacks_proof)
        return;
    if (core->best_proof.is_child_qc)
        emit_send(core, SEND_QC, peer)->send.qc = &core->best_proof.qc;
    else
        emit_send(core, SEND_CC, peer)->send.cc = &core->best_proof.cc;
}

/* Our checkpoint, to a peer that stands at the same block and has not got it. Whether the
 * checkpoint ever becomes stable does not matter: others may be unable to execute. */
static void resend_checkpoint(struct core *core, uint32_t to, const struct wire_heartbeat *beat)
{
    if (core->config.self == VALIDATOR_NONE)
        return;
    const struct peer *self = &core->peers[core->config.self];
    bool has_it = (beat->checkpoints >> core->config.self & 1) != 0;
    bool lacks_it =
        !has_it && self->has_checkpoint && self->checkpoint.height == beat->committed_height;
    if (lacks_it &&
        (to >= core->config.set.n || resend_is_due(core, &core->peers[to].checkpoint_to)))
        emit_send(core, SEND_CHECKPOINT, to)->send.checkpoint = self->checkpoint;
}

void heartbeat_received(struct core *core, const struct input *input)
{
    const struct wire_heartbeat *beat = &input->heartbeat;
    bool is_member = input->from < core->config.set.n;

    if (is_member) {
        note_position(&core->peers[input->from], beat);
        core->delay.rtts_ms[input->from] = input->rtt_ms;
        epoch_on_heartbeat(core, input->from, beat->epoch);
    }
    if (beat->epoch != core->cur.epoch) {
        epoch_on_other(core, input->from, beat->epoch);
        return;
    }
    if (is_member)
        cold_start_on_heartbeat(core, input->from, beat);
    if (heartbeat_is(beat, HEARTBEAT_LEADER)) {
        bool is_leader = beat->term == core->cur.term && input->from == core->leader;
        if (is_leader) {
            core->leader_seen_ms = core->now_ms;
            resend_votes(core, beat->high, beat->committed);
        }
        heartbeat_send(core, input->from, HEARTBEAT_ANSWER);
    } else if (!is_member && heartbeat_is(beat, HEARTBEAT_PRESENCE)) {
        /* Our broadcasts do not reach it, so this is how it learns how far we are. */
        heartbeat_send(core, input->from, HEARTBEAT_ANSWER);
    }
    resend_checkpoint(core, input->from, beat);
    heartbeat_help(core, input->from, beat->high, (struct term){beat->epoch, beat->term},
                   beat->committed);
}
