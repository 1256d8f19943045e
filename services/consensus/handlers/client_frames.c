/* Frames from clients, and the questions that anybody may ask. The loop that votes answers those,
 * so each has to be cheap. */
#include "services/consensus/node.h"

#include "common/platform/json/json_read.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/bucket.h"
#include "services/consensus/query/query.h"
#include "common/pure/event/refusal.h"

/* Taken per turn before others get theirs: so many frames, for no longer than this. */
constexpr unsigned CLIENT_LISTENER_BUDGET = 256;
constexpr unsigned CLIENT_LISTENER_TURN_MS = 5;
constexpr unsigned VERIFIED_BUDGET = 512;
constexpr unsigned BULK_BURST_US = 5000;

/* Only proofs of epochs with many validators are larger. */
#define SMALL_ARGS_BYTES_MAX (8u * KIB)

static enum apm_err admit(struct node *node, bool takes_proofs, struct span args,
                          struct buf *ret_body)
{
    bool is_large = args.size > SMALL_ARGS_BYTES_MAX;

    if (is_large && takes_proofs &&
        !bucket_take(&node->large_questions, args.size, clock_mono_us())) {
        admin_error_body(ret_body, "too many large questions arrive", "try again");
        return APM_ERR_BUSY;
    }
    if ((is_large && !takes_proofs) || !json_has_few_values(args)) {
        admin_error_body(ret_body, "the arguments are too long, or too many", nullptr);
        return APM_ERR_TOO_LARGE;
    }
    return APM_OK;
}

static enum apm_err refuse_closed(enum query_id id, struct buf *ret_body)
{
    if (query_needs_actor(id))
        admin_error_body(ret_body, "from another host, this question needs an actor's key",
                         "name the key's file with --key or APM2_KEY");
    else
        admin_error_body(ret_body, REFUSAL_UNKNOWN_QUERY_TEXT ", whatever key is given",
                         "type it there; from here, `apm2 lease list` with an actor's key shows "
                         "whether the cluster works");
    return APM_ERR_DENIED;
}

/* A stranger's forgery costs one check: no other proof over its connection is looked at. */
static enum apm_err answer_open(struct node *node, const struct client_ref *client,
                                struct read_request *query, struct buf *ret_body)
{
    const enum query_id id = query->id;
    const bool takes_proofs = query_audience(id) == AUDIENCE_PROVER;

    if (!takes_proofs && query_audience(id) != AUDIENCE_ANYBODY)
        return refuse_closed(id, ret_body);
    bool may_forge = takes_proofs && client->kind == CLIENT_REMOTE;
    if (may_forge && client_listener_blamed(node->clients.listener, &client->route))
        return APM_ERR_DENIED;
    enum apm_err err = admit(node, takes_proofs, query->args.text, ret_body);
    if (err == APM_OK)
        err = node_answer(node, id, &query->args, ret_body);
    if (err == APM_ERR_REJECTED && may_forge) {
        client_listener_blame(node->clients.listener, &client->route);
        metric_add(node->env->metrics, METRIC_peer_refused_total, LABEL_stranger, 1);
    }
    return err;
}

static void on_query(struct node *node, const struct client_ref *client, struct read_request *query)
{
    struct buf body;

    buf_init(&body, JSON_BYTES_MAX);
    enum apm_err err = answer_open(node, client, query, &body);
    if (err == APM_OK && query->id == QUERY_epochs)
        followers_note(&node->epochs, client, &query->args);
    clients_answer(&node->clients, client, err, buf_span(&body));
    buf_release(&body);
}

/* False: the node has made sure that it is current, or is still loading and says so. */
static bool may_lag(const struct node *node, const struct client_ref *client)
{
    return client->currency != CURRENCY_CONFIRMED && node->driver.phase != NODE_LOADING;
}

static void refuse_unchecked(struct node *node, const struct client_ref *client, enum apm_err err)
{
    reads_refuse(&node->reads, &(struct asker){.client = *client}, err, CLIENTS_RECHECK_TEXT,
                 "try again, or ask another node");
}

static void refuse_full(struct node *node, const struct client_ref *client)
{
    reads_refuse(&node->reads, &(struct asker){.client = *client}, APM_ERR_BUSY,
                 REFUSAL_CONNECTIONS_TEXT, nullptr);
}

static enum apm_err hold(struct node *node, const struct client_ref *client,
                         const struct key *origin, const struct read_request *request)
{
    /* All members of the union begin at one address. */
    return clients_recheck(&node->clients, client, origin, request->message->id,
                           &request->message->read);
}

static bool asks_for_unknown_key(const struct node *node, struct read_request *query)
{
    struct actor_view actor;
    struct key key;

    return query->id == QUERY_account && query->args.text.size <= KIB &&
           query_key(&query->args, "actor", &key) &&
           !authority_find_actor(replica_authority_now(node->replica), &key, &actor);
}

/* Clients believe `account` when it calls their key unknown. Remote ones wait only briefly, and ask
 * f + 1 validators, of which one has the QC of any committed grant. So a node that has executed all
 * certified blocks answers them at once. The query also works without a quorum. */
static void on_open_query(struct node *node, const struct client_ref *client,
                          const struct key *origin, struct read_request *query)
{
    const struct core_view *view = &node->driver.view;
    const bool is_executing = view->executed_height < view->committed.height;

    if (may_lag(node, client) && asks_for_unknown_key(node, query) &&
        (client->kind != CLIENT_REMOTE || is_executing ||
         rank_cmp(view->high_qc, view->committed.rank) > 0)) {
        enum apm_err err = hold(node, client, origin, query);
        if (err == APM_OK)
            return;
        if (is_executing) {
            refuse_unchecked(node, client, APM_ERR_NOT_CURRENT);
            return;
        }
    }
    on_query(node, client, query);
}

static void recheck_read(struct node *node, const struct client_ref *client,
                         const struct key *origin, struct read_request *read)
{
    enum apm_err err = hold(node, client, origin, read);

    if (err != APM_OK)
        refuse_unchecked(node, client, err);
}

static void on_read(struct node *node, const struct client_ref *client, const struct key *origin,
                    struct read_request *read)
{
    const enum query_id id = read->id;

    if (!reads_admit_connection(&node->reads, client, origin, read))
        refuse_full(node, client);
    else if (id == QUERY_observations)
        relay_query(&node->relay, client, origin, read);
    else if (!query_needs_actor(id))
        on_open_query(node, client, origin, read);
    else if (client->kind == CLIENT_REMOTE && may_lag(node, client) &&
             (reads_may_lack_right(&node->reads, read) ||
              (id == QUERY_stream && streams_may_lack_right(&node->streams, read))))
        recheck_read(node, client, origin, read);
    else if (id == QUERY_stream)
        streams_ask_as_actor(&node->streams, client, origin, read);
    else
        reads_ask_as_actor(&node->reads, client, origin, read);
}

static void on_request(struct node *node, struct client_ref client, const struct key *origin,
                       struct read_request *request)
{
    client.request = request->number;
    if (request->message->id == WIRE_query)
        on_open_query(node, &client, origin, request);
    else
        on_read(node, &client, origin, request);
    query_args_release(&request->args);
}

static void refuse_frame(struct node *node, const struct client_ref *client)
{
    metric_add(node->env->metrics, METRIC_client_refused_total, LABEL_malformed, 1);
    if (client->kind == CLIENT_REMOTE)
        client_listener_blame(node->clients.listener, &client->route);
}

static void on_batch(struct node *node, const struct client_ref *client, const struct key *origin,
                     const struct wire_batch *batch)
{
    if (!clients_submit_batch(&node->clients, client, origin, batch))
        refuse_frame(node, client);
}

static void on_quiet_submit(struct node *node, struct client_ref client, const struct key *origin,
                            const struct wire_submit_quietly *submit)
{
    client.is_quiet = true;
    clients_submit(&node->clients, &client, origin,
                   &(struct wire_submit){submit->request, submit->bundle});
}

static void on_frame(struct node *node, const struct client_ref *client, const struct key *origin,
                     struct span frame)
{
    struct wire_message message;
    struct read_request request;

    if (wire_decode(frame, &message) != WIRE_OK)
        refuse_frame(node, client);
    else if (message.id == WIRE_submit)
        clients_submit(&node->clients, client, origin, &message.submit);
    else if (message.id == WIRE_submit_quietly)
        on_quiet_submit(node, *client, origin, &message.submit_quietly);
    else if (message.id == WIRE_await_outcome)
        clients_await(&node->clients, client, &message.await_outcome);
    else if (message.id == WIRE_line_test)
        clients_test_line(&node->clients, client, &message.line_test);
    else if (message.id == WIRE_line_filler)
        return; /* a line_test follows, whose answer shows that the padding has arrived */
    else if (message.id == WIRE_batch)
        on_batch(node, client, origin, &message.batch);
    else if (read_request_of(&message, &request))
        on_request(node, *client, origin, &request);
    else if (message.id == WIRE_observe_report)
        relay_report(&node->relay, client, origin, &message.observe_report);
    else if (message.id == WIRE_claim_query && client->kind == CLIENT_ADMIN)
        relay_check_claim(&node->relay, client, &message.claim_query);
    else if (message.id == WIRE_report_query && client->kind == CLIENT_ADMIN)
        relay_check_reports(&node->relay, client, &message.report_query);
    else if (client->kind != CLIENT_ADMIN || !anchoring_take(&node->relay, client, &message))
        refuse_frame(node, client);
}

void client_frames_recheck(struct node *node, uint64_t now_ms)
{
    struct recheck *recheck = &node->clients.recheck;
    struct held_request request;

    if (recheck->n == 0)
        return;
    for (uint64_t until_ms = clock_mono_ms() + CLIENT_LISTENER_TURN_MS;
         clock_mono_ms() < until_ms &&
         recheck_take(recheck, node->reads.rounds.done, now_ms, &request);) {
        on_frame(node, &request.client, &request.origin, body_span(request.frame));
        body_unref(&request.frame);
    }
    if (recheck_needs_round(recheck, now_ms))
        recheck_join(recheck, read_rounds_join(&node->reads.rounds), now_ms);
}

bool client_frames_on_listener(void *arg, short)
{
    struct node *node = arg;
    struct client_listener_message message;
    uint64_t until_ms = clock_mono_ms() + CLIENT_LISTENER_TURN_MS;

    for (uint32_t i = 0; i < CLIENT_LISTENER_BUDGET && clock_mono_ms() < until_ms; i++) {
        switch (client_listener_receive(node->clients.listener, &message)) {
        case CLIENT_LISTENER_NOTHING:
            loop_rest_socket(node->env->loop, client_listener_socket(node->clients.listener),
                             read_rounds_gather_until_ms(&node->reads.rounds, clock_mono_ms()));
            return false;
        case CLIENT_LISTENER_REFUSED:
            metric_add(node->env->metrics, METRIC_client_refused_total, LABEL_malformed, 1);
            break;
        case CLIENT_LISTENER_MESSAGE: {
            struct client_ref client = {.kind = CLIENT_REMOTE, .route = message.route};
            struct key origin;
            memcpy(origin.b, message.origin.b, sizeof(origin.b));
            on_frame(node, &client, &origin, message.body);
            client_listener_message_release(&message);
            break;
        }
        }
    }
    return true;
}

void client_frames_on_admin(void *state, struct span from, struct span frame)
{
    struct node *node = state;
    struct client_ref client = {.kind = CLIENT_ADMIN};

    if (from.size > CLIENT_LISTENER_ROUTE_BYTES_MAX)
        return;
    client.route.size = (uint8_t)from.size;
    memcpy(client.route.bytes, from.data, from.size);
    if (!offer_on_frame(&node->sync, &client, frame))
        on_frame(node, &client, &node->roster.members->cards[node->roster.self].key, frame);
}

static uint64_t find_working(const struct node *node)
{
    struct verdict verdict;

    status_judge(&node->status, &verdict);
    return verdict.working;
}

/* True: the change is admitted or refused. */
static bool call_roll(struct node *node, struct roll_call *call, uint64_t now_ms)
{
    const struct core_view *view = &node->driver.view;
    const uint32_t self = node->roster.self;

    if (roll_call_must_ask(call, view->term.epoch, now_ms))
        peers_send(&node->peers, TO_ALL, WIRE_position_query,
                   &(struct wire_position_query){
                       .round = call->round, .epoch = call->epoch, .high = view->high_qc});
    if (!call->has_news)
        return false;
    call->has_news = false;
    const uint64_t present = find_working(node) & (call->answered | UINT64_C(1) << self);
    const uint64_t trip_ms =
        peer_watch_quorum_ms(&node->peers.watch, node->roster.members->n, self);
    if (!roll_call_is_over(call, trip_ms) &&
        quorum_guard_objects(&node->clients, &call->job.bundle, present))
        return false;
    clients_take(&node->clients, &call->job, present);
    return true;
}

void client_frames_call_rolls(struct node *node, uint64_t now_ms)
{
    struct roll_calls *calls = &node->clients.roll_calls;

    for (uint32_t i = 0; i < calls->n;) {
        if (call_roll(node, &calls->list[i], now_ms))
            roll_calls_remove(calls, i);
        else
            i++;
    }
}

static void take_from_client(struct node *node, const struct verify_job *job)
{
    if (job->verdict == BUNDLE_OK && job->bundle.is_config)
        clients_take_change(&node->clients, job);
    else
        clients_take(&node->clients, job, 0);
}

void client_frames_admit_bulk(struct node *node)
{
    UNCLEARED struct verify_job job;

    for (uint64_t now_us = clock_mono_us(); node->bulk_paid_us <= now_us + BULK_BURST_US;) {
        if (!verify_pool_take_bulk(node->verify_pool, &job)) {
            node->bulk_due_ms = 0;
            return;
        }
        const uint64_t began_us = now_us;
        take_from_client(node, &job);
        body_unref(&job.body);
        now_us = clock_mono_us();
        node->bulk_paid_us =
            bucket_paid_at_us(node->bulk_paid_us, 2 * (now_us - began_us), began_us);
    }
    node->bulk_due_ms = (node->bulk_paid_us - BULK_BURST_US) / 1000 + 1;
}

bool client_frames_on_verified(void *arg, short)
{
    struct node *node = arg;
    UNCLEARED struct verify_job jobs[64];
    size_t total = 0;
    size_t n;

    do {
        n = verify_pool_drain(node->verify_pool, jobs, N_ELEMENTS(jobs));
        for (size_t i = 0; i < n; i++) {
            if (jobs[i].from == VERIFY_VALIDATOR)
                passed_on_verified(&node->payloads, &jobs[i]);
            else
                take_from_client(node, &jobs[i]);
            body_unref(&jobs[i].body);
        }
        total += n;
    } while (n == N_ELEMENTS(jobs) && total < VERIFIED_BUDGET);
    return n == N_ELEMENTS(jobs);
}
