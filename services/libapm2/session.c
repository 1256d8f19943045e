/* Calls of any number of threads over one connection, carried out by a thread of its own. */
#include "services/libapm2/session.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include <zmq.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

#define SILENCE_MS 1500u /* of a node that owes answers, before another is tried */
#define AGAIN_MS 50u     /* after BUSY; doubled each time up to 1.6 s */
#define POLL_MS 100
#define CONNECT_POLL_MS 5 /* a socket does not tell when it takes messages */

void session_lock(struct apm2_session *session)
{
    MUST(pthread_mutex_lock(&session->mutex) == 0);
}

void session_unlock(struct apm2_session *session)
{
    MUST(pthread_mutex_unlock(&session->mutex) == 0);
}

void session_wait(struct apm2_session *session)
{
    MUST(pthread_cond_wait(&session->changed, &session->mutex) == 0);
}

void session_tell(struct apm2_session *session)
{
    MUST(pthread_cond_broadcast(&session->changed) == 0);
}

/* ---- calls ---- */

static void note_told(const struct apm2_session *session, struct call *call)
{
    uint32_t n_told = session->panel != NULL ? apm2_panel_told(session->panel, call->request) : 0;

    call->n_told = n_told > call->n_told ? n_told : call->n_told;
}

/* `why` says how. */
static void end_call(struct apm2_session *session, struct call *call)
{
    call->is_done = true;
    session_tell(session);
}

static void end(struct apm2_session *session, struct call *call, const char *error,
                const char *text)
{
    (void)snprintf(call->why.error, sizeof(call->why.error), "%s", error);
    (void)snprintf(call->why.text, sizeof(call->why.text), "%s", text);
    end_call(session, call);
}

static void end_late(struct apm2_session *session, struct call *call)
{
    note_told(session, call);
    if (call->n_told > 0)
        end(session, call, apm_err_name(APM_ERR_UNDECIDED),
            "too few validators answered to be sure: can this host reach the others?");
    else if (call->bundle != NULL && call->is_sent)
        end(session, call, apm_err_name(APM_ERR_UNDECIDED), apm_err_text(APM_ERR_UNDECIDED));
    else if (call->why.error[0] != 0)
        end_call(session, call);
    else if (call->is_sent)
        end(session, call, "TIMED_OUT", "no node has answered in time");
    else
        end(session, call, "UNREACHABLE",
            "no node lets this client in: they are down, or all have newer keys than are known "
            "here. Then type: apm2 --cluster GENESIS consensus find HOST");
}

static void send_again(struct apm2_session *session)
{
    for (struct call *call = session->calls; call != NULL; call = call->next)
        if (!call->is_done && call->send_ms == 0)
            call->send_ms = 1;
}

static void turn_to(struct apm2_session *session, uint32_t node)
{
    for (struct call *call = session->calls; call != NULL; call = call->next)
        note_told(session, call);
    apm2_panel_close(&session->panel);
    session->node = node % apm2_cluster_n_nodes(session->cluster);
    session->heard_ms = clock_mono_ms();
    session->epoch = session->cluster->epoch;
    if (apm2_panel_new(session->cluster, session->node, false, &session->panel, NULL))
        panel_sign_in(session->panel, session->key);
    send_again(session);
}

/* One that contradicted the others is passed over. */
static uint32_t next_node(const struct apm2_session *session)
{
    uint32_t n = apm2_cluster_n_nodes(session->cluster);
    uint32_t node = (session->node + 1) % n;

    for (uint32_t i = 1; i < n && apm2_cluster_doubts(session->cluster, node); i++)
        node = (node + 1) % n;
    return node;
}

static void leave_faulty(struct apm2_session *session)
{
    uint32_t next = next_node(session);
    bool is_liar = session->node < apm2_cluster_n_nodes(session->cluster) &&
                   apm2_cluster_doubts(session->cluster, session->node) &&
                   !apm2_cluster_doubts(session->cluster, next);

    if (is_liar || (session->panel != NULL && panel_is_first_silent(session->panel)))
        turn_to(session, next);
}

void session_read_key(struct apm2_session *session)
{
    struct apm2_key *key = NULL;

    if (!apm2_key_read(session->key_path, &key, NULL))
        return;
    if (memcmp(apm2_key_public(key), apm2_key_public(session->key), sizeof(struct key)) == 0) {
        apm2_key_close(&key);
        return;
    }
    key->older = session->key;
    session->key = key;
    turn_to(session, session->node); /* signs in anew */
}

static bool transmit(struct apm2_session *session, const struct call *call)
{
    const struct panel_question question = {call->request, call->verb, call->args, call->is_vital};

    if (session->panel == NULL)
        return false;
    if (call->bundle != NULL)
        return apm2_panel_submit(session->panel, call->request, call->bundle, NULL);
    return panel_ask(session->panel, &question);
}

enum debt { NOTHING_OWED, ANSWER_OWED, NOT_SENT };

/* Sends what is due and ends what is late. */
static enum debt drive(struct apm2_session *session, uint64_t now_ms)
{
    enum debt debt = NOTHING_OWED;

    for (struct call *call = session->calls; call != NULL; call = call->next) {
        if (!call->is_done && now_ms >= call->deadline_ms)
            end_late(session, call);
        if (!call->is_done && call->send_ms != 0 && now_ms >= call->send_ms &&
            transmit(session, call)) {
            call->send_ms = 0;
            call->is_sent = true;
        }
        if (!call->is_done && call->send_ms != 0)
            debt = NOT_SENT;
        else if (!call->is_done && debt == NOTHING_OWED)
            debt = ANSWER_OWED;
    }
    return debt;
}

/* ---- answers ---- */

static struct call *find_call(const struct apm2_session *session, uint64_t request)
{
    struct call *call = session->calls;

    while (call != NULL && (call->request != request || call->is_done))
        call = call->next;
    return call;
}

/* A refused question is answered with {"message", "hint"}, a refused bundle with text. */
static void note_why(struct call *call, const struct apm2_reply *reply)
{
    json_t *body = reply->kind == APM2_ANSWER ? json_loads(reply->detail, 0, NULL) : NULL;
    const char *message = json_string_value(json_object_get(body, "message"));

    (void)snprintf(call->why.error, sizeof(call->why.error), "%s", reply->error);
    (void)snprintf(call->why.text, sizeof(call->why.text), "%s",
                   message != NULL ? message : reply->detail);
    json_decref(body);
}

/* The node cannot help now, but it or another one may soon. */
static void put_off(struct apm2_session *session, struct call *call, const struct apm2_reply *reply)
{
    uint64_t pause_ms = AGAIN_MS << (call->n_refusals < 5 ? call->n_refusals : 5);

    call->n_refusals++;
    note_why(call, reply);
    if (strcmp(reply->error, "NOT_CURRENT") == 0)
        turn_to(session, next_node(session));
    call->send_ms = clock_mono_ms() + pause_ms;
}

static void take_outcome(struct apm2_session *session, struct call *call,
                         const struct apm2_reply *reply)
{
    if (call->bundle == NULL || memcmp(call->bundle->id, reply->bundle, sizeof(reply->bundle)) != 0)
        return;
    if (reply->height > session->height)
        session->height = reply->height;
    session->height_ms = clock_mono_ms();
    if (reply->height == 0) {
        end(session, call, "TIMED_OUT", "expired before it was ordered");
        return;
    }
    MUST(reply->n_codes <= sizeof(call->codes));
    call->height = reply->height;
    call->n_codes = reply->n_codes;
    memcpy(call->codes, reply->codes, reply->n_codes);
    call->has_lease = apm2_reply_lease(reply, 0, &call->lease);
    end(session, call, "OK", "");
}

static void take(struct apm2_session *session, const struct apm2_reply *reply)
{
    struct call *call = find_call(session, reply->request);
    bool is_passing = strcmp(reply->error, "BUSY") == 0 || strcmp(reply->error, "NOT_CURRENT") == 0;

    session->heard_ms = clock_mono_ms();
    if (call == NULL || reply->kind == APM2_ACCEPTED)
        return;
    if (reply->kind == APM2_OUTCOME) {
        take_outcome(session, call, reply);
    } else if (is_passing) {
        put_off(session, call, reply);
    } else if (strcmp(reply->error, "OK") == 0) {
        call->answer = mem_strdup(reply->detail);
        end(session, call, "OK", "");
    } else {
        note_why(call, reply);
        end_call(session, call);
    }
}

static void receive(struct apm2_session *session)
{
    struct apm2_reply reply;

    while (session->panel != NULL && apm2_panel_next(session->panel, &reply))
        take(session, &reply);
    leave_faulty(session);
}

/* ---- the thread ---- */

static void rest(const struct apm2_session *session, int timeout_ms)
{
    zmq_pollitem_t items[VALIDATORS_MAX + 1] = {{.fd = session->wake_fd, .events = ZMQ_POLLIN}};
    void *sockets[VALIDATORS_MAX];
    uint32_t n = session->panel != NULL ? panel_sockets(session->panel, sockets) : 0;

    for (uint32_t i = 0; i < n; i++)
        items[i + 1] = (zmq_pollitem_t){.socket = sockets[i], .events = ZMQ_POLLIN};

    eventfd_t count;
    if (zmq_poll(items, (int)n + 1, timeout_ms) > 0)
        (void)eventfd_read(session->wake_fd, &count); /* nobody may have written to it */
}

static void *run(void *arg)
{
    struct apm2_session *session = arg;

    session_lock(session);
    while (!session->is_closing) {
        uint64_t now_ms = clock_mono_ms();
        if (session->preferred > 0)
            turn_to(session, session->preferred - 1);
        session->preferred = 0;
        receive(session);
        lease_keeper_turn(session);
        if (session->epoch != session->cluster->epoch)
            turn_to(session, session->node);
        if (session->panel != NULL)
            panel_follow(session->panel);
        enum debt debt = drive(session, now_ms);
        if (debt == NOTHING_OWED)
            session->heard_ms = now_ms;
        else if (now_ms >= session->heard_ms + SILENCE_MS)
            turn_to(session, next_node(session));
        bool is_due = debt == NOT_SENT || (session->panel != NULL && panel_is_due(session->panel));
        session_unlock(session);
        rest(session, is_due ? CONNECT_POLL_MS : POLL_MS);
        session_lock(session);
    }
    session_unlock(session);
    return NULL;
}

/* ---- life ---- */

static bool begin(struct apm2_session *session, struct apm2_error_detail *ret_detail)
{
    session->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (session->wake_fd < 0)
        return apm2_fail(ret_detail, APM_ERR_IO, "no descriptor is left");
    session->cluster->queue = CLIENT_QUEUE_FEW;
    turn_to(session, 0);
    if (pthread_create(&session->thread, NULL, run, session) == 0)
        return true;
    apm2_panel_close(&session->panel);
    (void)close(session->wake_fd);
    return apm2_fail(ret_detail, APM_ERR_FAILED, "no thread can be started");
}

static void release(struct apm2_session *session)
{
    apm2_key_close(&session->key);
    apm2_cluster_close(&session->cluster);
    (void)pthread_cond_destroy(&session->changed);
    (void)pthread_mutex_destroy(&session->mutex);
    free(session->height_call.answer);
    free(session->key_path);
    free(session);
}

bool apm2_session_open(const char *genesis_path, const char *key_path,
                       struct apm2_session **ret_session, struct apm2_error_detail *ret_detail)
{
    struct apm2_session *session = mem_new(1, sizeof(*session));

    session->key_path = mem_strdup(key_path);
    MUST(pthread_mutex_init(&session->mutex, NULL) == 0);
    MUST(pthread_cond_init(&session->changed, NULL) == 0);
    if (!apm2_cluster_open(genesis_path, &session->cluster, ret_detail) ||
        !apm2_key_read(key_path, &session->key, ret_detail) || !begin(session, ret_detail)) {
        release(session);
        return false;
    }
    *ret_session = session;
    return true;
}

static void wake(const struct apm2_session *session)
{
    MUST(eventfd_write(session->wake_fd, 1) == 0);
}

void apm2_session_close(struct apm2_session **session)
{
    struct apm2_session *self = *session;
    if (self == NULL)
        return;

    lease_keeper_end(self);
    session_lock(self);
    self->is_closing = true;
    wake(self);
    session_unlock(self);
    MUST(pthread_join(self->thread, NULL) == 0);
    apm2_panel_close(&self->panel);
    (void)close(self->wake_fd);
    late_releases_drop(self);
    release(self);
    *session = NULL;
}

void apm2_session_prefer(struct apm2_session *session, uint32_t node)
{
    session_lock(session);
    session->preferred = node + 1;
    wake(session);
    session_unlock(session);
}

/* ---- for callers ---- */

void session_forget(struct apm2_session *session, const struct call *call)
{
    struct call **at = &session->calls;

    while (*at != call)
        at = &(*at)->next;
    *at = call->next;
    if (session->panel != NULL)
        apm2_panel_forget(session->panel, call->request);
}

void session_post(struct apm2_session *session, struct call *call, uint64_t timeout_ms)
{
    call->request = ++session->last_request;
    call->deadline_ms = clock_mono_ms() + timeout_ms;
    call->send_ms = 1;
    call->next = session->calls;
    session->calls = call;
    wake(session);
}
