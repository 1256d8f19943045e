/* Operators' queries to a validator: status, validators, metrics and leadership. All are answered
 * from memory, without a quorum and without the database. */
#include "common/pure/base/advice.h"
#include "services/consensus/status/status.h"

#include "common/platform/keys/passphrase.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/service/verdict_json.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/query/query.h"
#include "services/consensus/replica/voids_json.h"

static json_t *hash_json(const struct hash *hash)
{
    struct hash_text text = hash_to_text(hash);

    return json_string(text.text);
}

static json_t *rank_json(struct rank rank)
{
    return json_pack("{s:I,s:I,s:I}", "epoch", (json_int_t)rank.epoch, "term",
                     (json_int_t)rank.term, "seq", (json_int_t)rank.seq);
}

/* Those of the node's other services that the verdict knows to be ready. */
static json_t *ready_services_json(const struct sibling_report *report)
{
    json_t *names = json_array();

    for (uint32_t i = 0; i < report->n; i++)
        if (report->services[i].is_up && report->services[i].is_ready)
            json_array_append_new(names, json_string(report->services[i].name));
    return names;
}

static bool works(const struct verdict *verdict, uint32_t validator)
{
    return verdict->working & (UINT64_C(1) << validator);
}

/* 0 stays 0: never. */
static json_t *wall_json(uint64_t mono_ms, uint64_t now_ms)
{
    return json_integer(mono_ms == 0 ? 0 : (json_int_t)(clock_wall_ms() - (now_ms - mono_ms)));
}

static json_t *peer_json(const struct status *status, const struct verdict *verdict, uint32_t i,
                         uint64_t now_ms)
{
    const struct watched_peer *peer = &status->peers->watch.peers[i];
    json_t *json = json_object();

    json_object_set_new(json, "id", json_string(roster_name_of(status->roster, i)));
    json_object_set_new(json, "active", json_boolean(works(verdict, i)));
    json_object_set_new(json, "last_seen_ms",
                        wall_json(status->driver->view.peers[i].seen_ms, now_ms));
    json_object_set_new(json, "rejoined_ms", wall_json(peer->rejoined_ms, now_ms));
    json_object_set_new(json, "height",
                        json_integer((json_int_t)status->driver->view.peers[i].committed_height));
    json_object_set_new(json, "rtt_ms",
                        peer->is_measured ? json_integer((json_int_t)peer->rtt_ms) : json_null());
    json_object_set_new(json, "clock_offset_ms",
                        peer->is_clock_known ? json_integer(peer->clock_offset_ms) : json_null());
    return json;
}

static json_t *peers_json(const struct status *status, const struct verdict *verdict)
{
    uint64_t now_ms = clock_mono_ms();
    json_t *list = json_array();

    for (uint32_t i = 0; i < status->roster->members->n; i++)
        if (i != status->roster->self)
            json_array_append_new(list, peer_json(status, verdict, i, now_ms));
    return list;
}

/* From then on T0 answers for the chain, not the validators of before: everybody shall know. */
static void add_recovery(const struct status *status, json_t *body)
{
    const struct kept_proof *recovery = recovery_last(status->epochs);

    if (recovery == nullptr)
        return;
    json_object_set_new(body, "recovered_height", json_integer((json_int_t)recovery->height));
    json_object_set_new(body, "recovered_epoch", json_integer((json_int_t)recovery->epoch));
    json_object_set_new(body, "recovered_set", hash_json(&recovery->recovered_set));
}

/* In force, and which validators' programs keep the next version from being. */
static void add_rules(const struct status *status, json_t *body)
{
    uint64_t in_force = core_set(status->driver->core)->rules, next = rules_known;
    json_t *lacking = json_array();

    for (uint32_t i = 0; i < status->roster->members->n; i++)
        if (i != status->roster->self && status->peers->watch.peers[i].rules > next)
            next = status->peers->watch.peers[i].rules;
    for (uint32_t i = 0; i < status->roster->members->n && next > in_force; i++)
        if ((i == status->roster->self ? rules_known : status->peers->watch.peers[i].rules) < next)
            json_array_append_new(lacking, json_string(roster_name_of(status->roster, i)));
    json_object_set_new(body, "rules_version", json_integer((json_int_t)in_force));
    if (next > in_force)
        json_object_set_new(body, "rules_next", json_integer((json_int_t)next));
    json_object_set_new(body, "rules_next_unknown_to", lacking);
}

/* Only while the node takes a certified state, or needs one. */
static void add_state_fetch(const struct status *status, json_t *body)
{
    static const char *const steps[] = {[STATE_STEP_CONSENT] = "consent",
                                        [STATE_STEP_SEEK] = "seek",
                                        [STATE_STEP_FETCH] = "fetch",
                                        [STATE_STEP_INSTALL] = "install"};
    const struct state_facts state = state_intake_facts(status->sync->intake);

    if (state.step != STATE_STEP_NONE)
        json_object_set_new(body, "state_fetch",
                            json_pack("{s:s, s:I, s:I, s:I, s:I, s:s}", "step", steps[state.step],
                                      "height", (json_int_t)state.height, "bytes",
                                      (json_int_t)state.bytes, "pieces", (json_int_t)state.n_pieces,
                                      "pieces_here", (json_int_t)state.n_here, "trouble",
                                      state.trouble != nullptr ? state.trouble : ""));
}

/* What a recovery from here would keep. */
static void add_holdings(const struct status *status, json_t *body)
{
    const struct authority_counts counts = authority_count(replica_authority(status->replica));

    json_object_set_new(body, "last_committed_ms",
                        json_integer((json_int_t)status->driver->view.committed.time_ms));
    json_object_set_new(body, "leases", json_integer(counts.leases));
    json_object_set_new(body, "capabilities", json_integer(counts.capabilities));
    json_object_set_new(body, "namespaces", json_integer(counts.namespaces));
}

static void add_verbose(const struct status *status, const struct verdict *verdict, json_t *body)
{
    struct mempool_size size = mempool_size(status->mempool);
    /* Certified, and not committed: a quorum cannot go on without it, wherever it is. */
    bool has_open_block =
        rank_cmp(status->driver->view.high_qc, status->driver->view.committed.rank) > 0 &&
        !hash_eq(&status->driver->view.high_block, &status->driver->view.committed.block);

    json_object_set_new(body, "high_qc", rank_json(status->driver->view.high_qc));
    json_object_set_new(body, "high_qc_round",
                        json_integer((json_int_t)status->driver->view.high_qc.term));
    json_object_set_new(body, "locked_qc_round",
                        json_integer((json_int_t)status->driver->view.high_qc.term));
    json_object_set_new(body, "has_open_block", json_boolean(has_open_block));
    json_object_set_new(body, "committed_blocks",
                        json_integer((json_int_t)status->driver->view.committed.height));
    json_object_set_new(body, "committed_rank", rank_json(status->driver->view.committed.rank));
    json_object_set_new(body, "timed_out_term",
                        json_integer((json_int_t)status->driver->view.timed_out.term));
    json_object_set_new(body, "checkpoint_height",
                        json_integer((json_int_t)status->driver->view.checkpoint_height));
    json_object_set_new(body, "observing", json_boolean(status->driver->view.is_observing));
    json_object_set_new(
        body, "observing_because",
        json_string(status->driver->view.is_observing ? status_why_observing(status) : ""));
    json_object_set_new(body, "admitted", json_boolean(status->driver->view.is_admitted));
    json_object_set_new(body, "dead_branch",
                        json_boolean(epochs_is_on_dead_branch(status->epochs)));
    json_object_set_new(body, "left_out", json_boolean(recovery_has_left_out(status->epochs)));
    json_object_set_new(body, "has_passphrase", json_boolean(passphrase_is_given()));
    json_object_set_new(body, "catching_up", json_boolean(status->sync->fetch.is_active));
    json_object_set_new(body, "mempool_bytes", json_integer((json_int_t)size.bytes));
    json_object_set_new(body, "commit_backlog", json_integer(status->log->n));
    json_object_set_new(body, "waiting_clients",
                        json_integer(waiters_count(status->clients->waiters)));
    json_object_set_new(body, "database", json_string(store_detail(status->store)));
    json_object_set_new(body, "safety_counter",
                        json_integer((json_int_t)status->persister->counter));
    json_object_set_new(body, "signer_pid", json_integer(signer_pid(status->signer)));
    json_object_set_new(
        body, "timeouts",
        json_pack("{s:I,s:I,s:I,s:I}", "heartbeat_ms",
                  (json_int_t)status->driver->config.heartbeat_ms, "round_timeout_ms",
                  (json_int_t)status->driver->config.round_timeout_ms, "stall_timeout_ms",
                  (json_int_t)status->driver->config.stall_timeout_ms, "backoff_max_ms",
                  (json_int_t)status->driver->config.backoff_max_ms));
    json_object_set_new(body, "peers", peers_json(status, verdict));
    add_holdings(status, body);
}

static const char *const roles[] = {
    [NODE_ROLE_VALIDATOR] = "validator", [NODE_ROLE_CANDIDATE] = "candidate",
    [NODE_ROLE_OTHER_KEY] = "replaced",  [NODE_ROLE_REMOVED] = "removed",
    [NODE_ROLE_NONE] = "none",
};

/* The members stay, because programs expect them. */
static void blank_unknown(json_t *body)
{
    static const char *const names[] = {"leader_id", "rules_version"};
    static const char *const of_history[] = {"floor", "floor_time_ms", "is_archived"};
    json_t *history = json_object_get(body, "history");

    for (size_t i = 0; i < N_ELEMENTS(names); i++)
        json_object_set_new(body, names[i], json_null());
    for (size_t i = 0; i < N_ELEMENTS(of_history); i++)
        json_object_set_new(history, of_history[i], json_null());
    json_object_del(body, "rules_next");
    json_array_clear(json_object_get(body, "rules_next_unknown_to"));
    json_array_clear(json_object_get(history, "whole_history_at"));
}

enum apm_err query_status(const struct status *status, struct query_args *args,
                          struct buf *ret_body)
{
    uint32_t n = status->roster->members->n;
    struct verdict verdict;
    struct hash root = replica_state_root(status->replica);
    json_t *body = json_object();

    status_judge(status, &verdict);
    json_object_set_new(body, "node_id",
                        json_string(roster_name_of(status->roster, status->roster->self)));
    json_object_set_new(body, "chain_id", hash_json(&status->roster->genesis->chain));
    json_object_set_new(body, "seat", json_string(roles[status_role(status)]));
    verdict_add_to_json(&verdict, body);
    json_object_set_new(body, "epoch", json_integer((json_int_t)status->driver->view.term.epoch));
    json_object_set_new(body, "term", json_integer((json_int_t)status->driver->view.term.term));
    json_object_set_new(body, "round",
                        json_integer((json_int_t)status->driver->view.committed.height + 1));
    json_object_set_new(body, "height",
                        json_integer((json_int_t)status->driver->view.committed.height));
    json_object_set_new(body, "leader_id",
                        json_string(roster_name_of(status->roster, status->driver->view.leader)));
    json_object_set_new(body, "is_leader_heard",
                        json_boolean(peers_is_leader_heard(status->peers)));
    json_object_set_new(body, "is_leader", json_boolean(status->driver->view.is_leader));
    json_object_set_new(body, "last_committed_hash",
                        hash_json(&status->driver->view.committed.block));
    json_object_set_new(body, "state_root", hash_json(&root));
    json_object_set_new(body, "executed_height",
                        json_integer((json_int_t)status->driver->view.executed_height));
    json_object_set_new(body, "unproven_blocks", json_integer(commit_log_n_unproven(status->log)));
    json_object_set_new(body, "pending", json_integer(mempool_size(status->mempool).bundles));
    json_object_set_new(body, "validator_count", json_integer(n));
    json_object_set_new(body, "active_validators", json_integer(verdict.n_working));
    json_object_set_new(body, "quorum_threshold", json_integer(quorum_size(n)));
    json_object_set_new(body, "quorum_met", json_boolean(verdict.n_working >= quorum_size(n)));
    json_object_set_new(body, "can_stop",
                        json_boolean(status_role(status) != NODE_ROLE_VALIDATOR ||
                                     (verdict.spare & bit_u64(status->roster->self)) != 0));
    json_object_set_new(body, "notices", notices_json(status));
    json_object_set_new(body, "ready_services", ready_services_json(&status->siblings));
    json_object_set_new(body, "disk", disk_use_json(status));
    add_recovery(status, body);
    add_rules(status, body);
    json_object_set_new(body, "history", pruner_json(status->pruner));
    saved_add_json(status, body);
    verified_add_json(status, body);
    add_state_fetch(status, body);
    json_object_set_new(body, "catch_up", lines_json(status));
    json_object_set_new(body, "loading", json_boolean(status->driver->phase == NODE_LOADING));
    if (status->driver->phase == NODE_LOADING)
        blank_unknown(body);
    if (query_flag(args, "verbose"))
        add_verbose(status, &verdict, body);
    return admin_body(body, ret_body);
}

static json_t *card_json(const struct card *card, const char *role)
{
    uint16_t port = card->services[CARD_CONSENSUS].port;
    bool is_v6 = strchr(card->address, ':') != nullptr;
    char endpoint[CARD_ADDRESS_MAX + 10], key[65];

    (void)snprintf(endpoint, sizeof(endpoint), is_v6 ? "[%s]:%u" : "%s:%u", card->address, port);
    hex_encode(card->key.b, sizeof(card->key.b), key);
    return json_pack("{s:s,s:s,s:i,s:s,s:s,s:s,s:o}", "id", card->id, "address", card->address,
                     "port", (int)port, "endpoint", endpoint, "public_key", key, "role", role,
                     "instance", hash_json(&card->instance));
}

static json_t *validator_json(const struct status *status, const struct verdict *verdict,
                              uint32_t i, uint64_t now_ms)
{
    const struct card *card = &status->roster->members->cards[i];
    bool is_self = i == status->roster->self;
    const struct core_peer_view *peer = &status->driver->view.peers[i];
    uint64_t height = is_self ? status->driver->view.committed.height : peer->committed_height;
    const char *role = i == status->driver->view.leader ? "leader" : "follower";
    json_t *json = card_json(card, status->driver->phase == NODE_LOADING ? "unknown" : role);

    json_object_set_new(json, "index", json_integer(i));
    json_object_set_new(json, "active", json_boolean(works(verdict, i)));
    json_object_set_new(json, "steady", json_boolean((verdict->steady & bit_u64(i)) != 0));
    json_object_set_new(json, "can_stop", json_boolean((verdict->spare & bit_u64(i)) != 0));
    json_object_set_new(json, "height", json_integer((json_int_t)height));
    json_object_set_new(json, "missed_votes",
                        json_integer((json_int_t)status->peers->watch.peers[i].n_missed));
    json_object_set_new(json, "last_seen_ms", wall_json(is_self ? now_ms : peer->seen_ms, now_ms));
    /* By its name: this node may still have the key that was replaced. */
    json_object_set_new(json, "self", json_boolean(strcmp(card->id, status->roster->card.id) == 0));
    json_object_set_new(json, "client_port", json_integer(card->client_port));
    json_object_set_new(json, "anti_entropy_port", json_integer(card_ports_of(card).anti_entropy));
    json_object_set_new(json, "ports", ports_json(status, i));
    json_object_set_new(json, "has_voted", json_boolean(is_self || peer->has_voted));
    json_object_set_new(json, "newcomer", json_boolean(i + 1 == status->epochs->members.newcomer));
    return json;
}

/* T0 has approved them, and they have yet to come. */
static json_t *candidates_json(const struct status *status)
{
    const struct authority *authority = replica_authority(status->replica);
    json_t *list = json_array();
    struct card_view view;
    struct card card;
    uint32_t cursor = 0;

    while (authority_next_card(authority, &cursor, &view)) {
        if (!view.is_candidate || view.expires_at_ms <= driver_next_block_ms(status->driver) ||
            !card_from_record(view.card, &card))
            continue;
        json_t *json = card_json(&card, "candidate");
        json_object_set_new(json, "expires_at_ms", json_integer((json_int_t)view.expires_at_ms));
        json_array_append_new(list, json);
    }
    return list;
}

enum apm_err query_validators(const struct status *status, struct query_args *args,
                              struct buf *ret_body)
{
    uint64_t now_ms = clock_mono_ms();
    struct verdict verdict;

    if (query_comes_too_early(status->driver, args, ret_body))
        return APM_ERR_NOT_CURRENT;
    json_t *list = json_array();
    status_judge(status, &verdict);
    bool with_cards = query_flag(args, "cards");
    for (uint32_t i = 0; i < status->roster->members->n; i++) {
        const struct card *card = &status->roster->members->cards[i];
        json_t *row = validator_json(status, &verdict, i, now_ms);
        if (with_cards && card->id[0] != 0)
            json_object_set_new(row, "card", card_to_json(card));
        json_array_append_new(list, row);
    }
    json_t *body =
        json_pack("{s:o,s:o,s:i,s:i,s:o}", "validators", list, "candidates",
                  candidates_json(status), "total", (int)status->roster->members->n, "active",
                  (int)verdict.n_working, "t0", t0_to_json(&core_set(status->driver->core)->t0));
    json_object_set_new(body, "next_block_ms",
                        json_integer((json_int_t)driver_next_block_ms(status->driver)));
    json_object_set_new(
        body, "parameter_changes",
        json_integer((json_int_t)authority_parameter_changes(replica_authority(status->replica))));
    if (query_flag(args, "loaded")) /* the list may be long, and only a proposer needs it */
        voids_json_add(replica_authority(status->replica), body);
    return admin_body(body, ret_body);
}

static uint32_t find_validator(const struct status *status, const char *id)
{
    for (uint32_t i = 0; i < status->roster->members->n; i++)
        if (strcmp(status->roster->members->cards[i].id, id) == 0)
            return i;
    return VALIDATOR_NONE;
}

/* The leader would wait in vain for a validator that does not work, and refuse one that led a
 * moment ago (TIMER 7): say so now, not after a timeout. */
static enum apm_err refuse_successor(const struct status *status, uint32_t to, struct buf *ret_body)
{
    const char *id = roster_name_of(status->roster, to),
               *leader = roster_name_of(status->roster, status->driver->view.leader);
    uint64_t now_ms = clock_mono_ms(), until_ms = status->driver->view.peers[to].rests_until_ms;
    struct verdict verdict;
    char text[200], next[160];

    status_judge(status, &verdict);
    if (!works(&verdict, to)) {
        (void)snprintf(text, sizeof(text), "%s cannot lead now: it does not work", id);
        admin_error_body(ret_body, text, "apm2 consensus status says why");
        return APM_ERR_UNHEALTHY;
    }
    if (status->driver->view.is_leader || to == status->driver->view.leader || now_ms >= until_ms)
        return APM_OK;
    (void)snprintf(
        text, sizeof(text),
        "%s was handed the lead a moment ago; other nodes may ask for it again in %llu s", id,
        (unsigned long long)(until_ms - now_ms + 999) / 1000);
    advice_write(next, sizeof(next),
                 "on the leader: apm2 --node %s consensus transfer-leadership --to %s", leader, id);
    admin_error_body(ret_body, text, next);
    return APM_ERR_BUSY;
}

enum apm_err query_transfer(struct status *status, struct query_args *args, struct buf *ret_body)
{
    char id[ID_BYTES_MAX + 1];
    struct input input = {.kind = INPUT_OPERATOR_TRANSFER, .from = VALIDATOR_NONE};

    input.transfer_to = VALIDATOR_NONE;
    if (status->driver->phase != NODE_RUNNING) {
        admin_error_body(ret_body, "this node is not running consensus yet", nullptr);
        return APM_ERR_BUSY;
    }
    if (query_text(args, "to", id)) {
        input.transfer_to = find_validator(status, id);
        if (input.transfer_to == VALIDATOR_NONE) {
            admin_error_body(ret_body, "--to: there is no validator of that name",
                             "apm2 consensus validators lists them");
            return APM_ERR_NOT_FOUND;
        }
        enum apm_err err = refuse_successor(status, input.transfer_to, ret_body);
        if (err != APM_OK)
            return err;
    }
    LOG_INFO("transfer_asked", F_STR("by", "operator"),
             F_STR("to", roster_name_of(status->roster, input.transfer_to)));
    json_t *body = json_pack("{s:s,s:I}", "leader_id",
                             roster_name_of(status->roster, status->driver->view.leader), "term",
                             (json_int_t)status->driver->view.term.term);
    driver_input(status->driver, &input);
    return admin_body(body, ret_body);
}
