/* Calls of any number of threads over one connection, carried out by a thread of its own. */
#include "services/libapm2/session.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include <zmq.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/thread.h"
#include "common/pure/base/must.h"

#define SILENCE_MS 1500u /* of a node that owes answers, before another is tried */
#define PATIENCE_MS                                                                                \
    6000u              /* with one that talks, but does not settle a call; if urgent, as above     \
                        */
#define STAY_MS 500u   /* with one that refuses: the fault may be the caller's, every time */
#define YIELD_US 1000u /* to callers, who wait for the mutex while replies keep coming */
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

void session_end_call(struct apm2_session *session, struct call *call, const char *error,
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
        session_end_call(session, call, apm_err_name(APM_ERR_UNDECIDED),
                         "too few validators answered to be sure: can this host reach the others?");
    else if (call->bundle != NULL && call->is_sent)
        session_end_call(session, call, apm_err_name(APM_ERR_UNDECIDED),
                         apm_err_text(APM_ERR_UNDECIDED));
    else if (call->why.error[0] != 0)
        end_call(session, call);
    else if (call->is_sent)
        session_end_call(session, call, "TIMED_OUT", "no node has answered in time");
    else
        session_end_call(
            session, call, "UNREACHABLE",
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
    session->heard_ms = clock_mono_ms();
    session->was_refused = false;
    for (struct call *call = session->calls; call != NULL; call = call->next) {
        note_told(session, call);
        call->since_ms = session->heard_ms;
    }
    apm2_panel_close(&session->panel);
    session->node = node % apm2_cluster_n_nodes(session->cluster);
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

void session_turn_on(struct apm2_session *session)
{
    turn_to(session, next_node(session));
}

/* Prefers a node that answered lately: waiting for one that is down may cost a lease. */
static uint32_t next_witness(const struct apm2_session *session)
{
    uint32_t n = apm2_cluster_n_nodes(session->cluster);

    for (uint32_t i = 1; i < n; i++) {
        uint32_t node = (session->node + i) % n;
        if (session->cluster->is_witness[node] && !apm2_cluster_doubts(session->cluster, node))
            return node;
    }
    return next_node(session);
}

/* A refusal is one node's word, and so may be the height that caused it. */
static void leave_refuser(struct apm2_session *session)
{
    if (!session->was_refused)
        return;
    session->was_refused = false;
    session->height_ms = 0;
    if (clock_mono_ms() < session->stay_until_ms)
        return;
    session->stay_until_ms = clock_mono_ms() + STAY_MS;
    turn_to(session, next_witness(session));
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

enum debt { NOTHING_OWED, ANSWER_OWED, NOT_SENT, OVERDUE }; /* in rising order */

static enum debt debt_for(const struct call *call, uint64_t now_ms)
{
    if (call->is_done)
        return NOTHING_OWED;
    if (now_ms >= call->since_ms + (call->is_urgent ? SILENCE_MS : PATIENCE_MS))
        return OVERDUE;
    return call->send_ms != 0 ? NOT_SENT : ANSWER_OWED;
}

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
        if (debt_for(call, now_ms) > debt)
            debt = debt_for(call, now_ms);
    }
    return debt;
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
        bool has_read_all = session_receive(session);
        leave_refuser(session);
        leave_faulty(session);
        lease_keepers_turn(session);
        if (session->epoch != session->cluster->epoch)
            turn_to(session, session->node);
        if (session->panel != NULL)
            panel_follow(session->panel);
        enum debt debt = drive(session, now_ms);
        if (debt == NOTHING_OWED)
            session->heard_ms = now_ms;
        else if (debt == OVERDUE || now_ms >= session->heard_ms + SILENCE_MS)
            session_turn_on(session);
        bool is_due = debt >= NOT_SENT || (session->panel != NULL && panel_is_due(session->panel));
        session_unlock(session);
        if (!has_read_all)
            (void)usleep(YIELD_US);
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
    if (thread_start(&session->thread, run, session))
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

    lease_keepers_end(self);
    session_lock(self);
    self->is_closing = true;
    wake(self);
    session_unlock(self);
    MUST(pthread_join(self->thread, NULL) == 0);
    apm2_panel_close(&self->panel);
    (void)close(self->wake_fd);
    late_releases_drop(self);
    lease_keepers_drop(self);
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
    call->since_ms = clock_mono_ms();
    call->deadline_ms = call->since_ms + timeout_ms;
    call->send_ms = 1;
    call->next = session->calls;
    session->calls = call;
    wake(session);
}
