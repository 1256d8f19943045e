#include "common/platform/service/admin.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/explain.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/admin_view.h"
#include "common/pure/base/must.h"
#include "common/pure/event/refusal.h"
#include "common/pure/wire/wire.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zmq.h>

constexpr unsigned MESSAGES_PER_TURN = 64;
constexpr unsigned IDENTITY_BYTES_MAX = 255;
constexpr int QUEUE_MESSAGES_MAX = 1000;
constexpr int LINGER_MS = 500;

/* Before the identity of a client of the view, so that a reply finds the socket that it belongs to.
 * The identities that libzmq gives out begin with a zero. */
constexpr uint8_t VIEW_MARK = 0xff;

/* A query whose answer is owed. */
struct ticket {
    uint64_t number; /* 0: free */
    uint64_t request;
    uint64_t deadline_ms;
    uint8_t from[IDENTITY_BYTES_MAX];
    size_t from_size;
};

struct listener {
    struct admin *admin;
    bool is_view;
    void *socket;
    bool is_socket_used; /* for the loop */
    char path[ADMIN_PATH_MAX + 1];
};

struct admin {
    struct admin_config config;
    struct listener full, view;
    uint32_t n_owed; /* tickets that are out */
    struct ticket tickets[ADMIN_TICKETS_MAX];
    uint64_t last_ticket;
};

/* The client a query came from, and its number there. */
struct asker {
    struct span from;
    uint64_t request;
};

enum apm_err admin_path(const char *run_dir, const char *service, char ret_path[ADMIN_PATH_MAX + 1])
{
    static const char prefix[] = "apm2-";
    size_t skip = strncmp(service, prefix, sizeof(prefix) - 1) == 0 ? sizeof(prefix) - 1 : 0;
    char path[ADMIN_PATH_MAX + 1];
    int length = snprintf(path, sizeof(path), "%s/%s.sock", run_dir, service + skip);
    if (length < 0 || (size_t)length >= sizeof(path))
        return APM_ERR_CONFIG;
    memcpy(ret_path, path, sizeof(path));
    return APM_OK;
}

void admin_error_body(struct buf *body, const char *message, const char *hint)
{
    buf_clear(body);
    buf_text(body, "{\"message\":");
    buf_json_string(body, log_text(message));
    if (hint != nullptr) {
        buf_text(body, ",\"hint\":");
        buf_json_string(body, log_text(hint));
    }
    buf_char(body, '}');
}

static bool is_of_view(struct span identity)
{
    return identity.size > 0 && identity.data[0] == VIEW_MARK;
}

bool admin_send(struct admin *admin, struct span to, struct span frame)
{
    struct listener *listener = is_of_view(to) ? &admin->view : &admin->full;
    const size_t skip = listener->is_view ? sizeof(VIEW_MARK) : 0;

    /* The socket is ROUTER_MANDATORY: a client that is gone or full fails here, with
     * its first part, and the second is never left over. */
    listener->is_socket_used = true;
    return zmq_send(listener->socket, to.data + skip, to.size - skip, ZMQ_DONTWAIT | ZMQ_SNDMORE) >=
               0 &&
           zmq_send(listener->socket, frame.data, frame.size, ZMQ_DONTWAIT) >= 0;
}

/* False when the answer is no message: not UTF-8, or over its limit. */
static bool encode_and_send(struct admin *admin, struct span to, const struct wire_answer *answer)
{
    size_t max = wire_encoded_max(WIRE_answer, answer);
    uint8_t *out = mem_new(max, 1);
    size_t size = wire_encode(WIRE_answer, answer, out, max);
    if (size > 0 && !admin_send(admin, to, span_of(out, size))) {
        LOG_DEBUG("admin_client_gone", F_U64("request", answer->request));
    }
    free(out);
    return size > 0;
}

static void send_answer(struct admin *admin, struct asker asker, enum apm_err err, struct span body)
{
    struct wire_answer answer = {
        .request = asker.request, .error = log_text(apm_err_name(err)), .body = body};
    if (encode_and_send(admin, asker.from, &answer)) {
        return;
    }
    /* Tell the client instead of leaving it waiting. */
    answer.error = log_text(apm_err_name(APM_ERR_FAILED));
    answer.body = log_text("{\"message\":\"the reply cannot be sent\"}");
    bool is_message = encode_and_send(admin, asker.from, &answer);
    MUST(is_message);
}

/* `body` is what the query wrote; without one, an error answers with its text. */
static void finish(struct admin *admin, struct asker asker, enum apm_err err, struct buf *body)
{
    if (body->overflow) {
        err = APM_ERR_TOO_LARGE;
        admin_error_body(body, "the reply is too large", "ask for less");
    } else if (err != APM_OK && body->size == 0) {
        admin_error_body(body, apm_err_text(err), nullptr);
    }
    send_answer(admin, asker, err, buf_span(body));
}

static void list_verbs(const struct admin_query *rows, struct buf *text)
{
    for (; rows != nullptr && rows->verb != nullptr; rows++) {
        buf_printf(text, " %s", rows->verb);
    }
}

static void refuse_verb(const struct admin *admin, struct span verb, struct buf *body)
{
    struct buf known;
    buf_init(&known, 4096);
    buf_text(&known, "known:");
    list_verbs(admin->config.queries, &known);
    list_verbs(admin->config.frame_queries, &known);
    struct buf message;
    buf_init(&message, 512);
    buf_text(&message, "unknown query \"");
    buf_append_span(&message, verb);
    buf_char(&message, '"');
    admin_error_body(body, buf_str(&message), buf_str(&known));
    buf_release(&message);
    buf_release(&known);
}

static const struct admin_query *find_row(const struct admin_query *rows, struct span verb)
{
    for (; rows != nullptr && rows->verb != nullptr; rows++) {
        if (span_eq(log_text(rows->verb), verb)) {
            return rows;
        }
    }
    return nullptr;
}

/* nullptr: no service answers this verb. ret_state is the state of the table that has it. */
static const struct admin_query *find_query(const struct admin *admin, struct span verb,
                                            void **ret_state)
{
    const struct admin_query *row = find_row(admin->config.queries, verb);
    *ret_state = admin->config.state;
    if (row == nullptr) {
        row = find_row(admin->config.frame_queries, verb);
        *ret_state = admin->config.frame_state;
    }
    return row;
}

/* 0 when all tickets are out. */
static uint64_t issue_ticket(struct admin *admin, struct asker asker)
{
    for (size_t i = 0; i < ADMIN_TICKETS_MAX; i++) {
        struct ticket *ticket = &admin->tickets[i];
        if (ticket->number == 0) {
            admin->n_owed++;
            admin->last_ticket++;
            ticket->number = admin->last_ticket;
            ticket->request = asker.request;
            ticket->deadline_ms = clock_mono_ms() + ADMIN_LATER_MS;
            ticket->from_size = asker.from.size;
            memcpy(ticket->from, asker.from.data, asker.from.size);
            return ticket->number;
        }
    }
    return 0;
}

static void answer_query(struct admin *admin, struct asker asker, const struct wire_query *query)
{
    struct buf body;
    buf_init(&body, JSON_BYTES_MAX);
    void *state = nullptr;
    const struct admin_query *row = find_query(admin, query->verb, &state);
    if (row == nullptr) {
        refuse_verb(admin, query->verb, &body);
        finish(admin, asker, APM_ERR_USAGE, &body);
    } else if (row->answer != nullptr) {
        enum apm_err err = row->answer(state, query->args, &body);
        finish(admin, asker, err, &body);
    } else {
        uint64_t ticket = issue_ticket(admin, asker);
        if (ticket == 0) {
            finish(admin, asker, APM_ERR_BUSY, &body);
        } else {
            row->later(state, ticket, query->args);
        }
    }
    buf_release(&body);
}

static void end_ticket(struct admin *admin, struct ticket *ticket, enum apm_err err,
                       struct span json)
{
    struct buf body;
    buf_init(&body, JSON_BYTES_MAX);
    buf_append_span(&body, json);
    const struct asker asker = {span_of(ticket->from, ticket->from_size), ticket->request};
    finish(admin, asker, err, &body);
    buf_release(&body);
    ticket->number = 0;
    admin->n_owed--;
}

void admin_answer(struct admin *admin, uint64_t ticket, enum apm_err err, struct span body)
{
    for (size_t i = 0; ticket != 0 && i < ADMIN_TICKETS_MAX; i++) {
        if (admin->tickets[i].number == ticket) {
            end_ticket(admin, &admin->tickets[i], err, body);
            return;
        }
    }
}

static void on_frame(struct admin *admin, struct span from, struct span frame)
{
    struct wire_message message;
    enum wire_verdict verdict = wire_decode(frame, &message);
    if (verdict != WIRE_OK) {
        LOG_WARN("admin_invalid_message", F_STR("reason", wire_verdict_text(verdict)),
                 F_U64("bytes", frame.size));
        return;
    }
    if (is_of_view(from) && !admin_view_allows(admin->config.service, &message)) {
        LOG_WARN("admin_denied", F_STR("message", wire_name(message.id)));
    } else if (message.id == WIRE_query) {
        answer_query(admin, (struct asker){from, message.query.request}, &message.query);
    } else if (admin->config.client != nullptr) {
        admin->config.client(admin->config.state, from, frame);
    } else {
        LOG_WARN("admin_unexpected_message", F_STR("message", wire_name(message.id)));
    }
}

static bool has_more_parts(zmq_msg_t *part)
{
    return zmq_msg_more(part) != 0;
}

/* Takes a message with more parts than two off the socket. */
static void skip_parts(void *socket)
{
    bool is_more = true;
    while (is_more) {
        zmq_msg_t part;
        zmq_msg_init(&part);
        is_more = zmq_msg_recv(&part, socket, ZMQ_DONTWAIT) >= 0 && has_more_parts(&part);
        zmq_msg_close(&part);
    }
}

static void take(const struct listener *listener, struct span identity, struct span frame)
{
    uint8_t marked[IDENTITY_BYTES_MAX] = {VIEW_MARK};

    if (listener->is_view && identity.size < sizeof(marked)) {
        memcpy(marked + 1, identity.data, identity.size);
        on_frame(listener->admin, span_of(marked, identity.size + 1), frame);
    } else if (!listener->is_view && identity.size <= IDENTITY_BYTES_MAX && !is_of_view(identity)) {
        on_frame(listener->admin, identity, frame);
    }
}

/* One message: identity, frame. False when there is none. */
static bool receive(const struct listener *listener)
{
    zmq_msg_t from;
    zmq_msg_init(&from);
    if (zmq_msg_recv(&from, listener->socket, ZMQ_DONTWAIT) < 0) {
        zmq_msg_close(&from);
        return false;
    }
    zmq_msg_t frame;
    zmq_msg_init(&frame);
    bool has_frame =
        has_more_parts(&from) && zmq_msg_recv(&frame, listener->socket, ZMQ_DONTWAIT) >= 0;
    if (has_frame && has_more_parts(&frame)) {
        skip_parts(listener->socket);
    } else if (has_frame) {
        take(listener, span_of(zmq_msg_data(&from), zmq_msg_size(&from)),
             span_of(zmq_msg_data(&frame), zmq_msg_size(&frame)));
    }
    zmq_msg_close(&frame);
    zmq_msg_close(&from);
    return true;
}

static bool on_readable(void *arg, short)
{
    for (unsigned i = 0; i < MESSAGES_PER_TURN; i++) {
        if (!receive(arg)) {
            return false;
        }
    }
    return true;
}

static void turn(void *arg, uint64_t now_ms)
{
    struct admin *admin = arg;
    for (size_t i = 0; admin->n_owed > 0 && i < ADMIN_TICKETS_MAX; i++) {
        struct ticket *ticket = &admin->tickets[i];
        if (ticket->number != 0 && ticket->deadline_ms <= now_ms)
            end_ticket(admin, ticket, APM_ERR_TIMED_OUT, span_of("", 0));
    }
}

static uint64_t deadline_ms(void *arg)
{
    const struct admin *admin = arg;
    uint64_t first = CLOCK_NEVER;
    for (size_t i = 0; admin->n_owed > 0 && i < ADMIN_TICKETS_MAX; i++) {
        const struct ticket *ticket = &admin->tickets[i];
        if (ticket->number != 0 && ticket->deadline_ms < first)
            first = ticket->deadline_ms;
    }
    return first;
}

static void set_option(void *socket, int option, int value)
{
    int failed = zmq_setsockopt(socket, option, &value, sizeof(value));
    MUST(failed == 0);
}

static enum apm_err bind_socket(const struct listener *listener)
{
    char endpoint[ADMIN_PATH_MAX + 8];

    (void)snprintf(endpoint, sizeof(endpoint), "ipc://%s", listener->path);
    /* 0660 or 0600 from its first moment: chmod afterwards would leave a gap. */
    mode_t old = umask(listener->is_view ? 0117 : 0177);
    int bound = zmq_bind(listener->socket, endpoint);
    int why = errno;
    umask(old);
    if (bound != 0)
        return err_of_errno(why) == APM_ERR_IO ? APM_ERR_PORT_IN_USE : err_of_errno(why);
    return APM_OK;
}

static enum apm_err open_listener(struct listener *listener)
{
    const struct admin_config *config = &listener->admin->config;
    enum apm_err err = admin_path(config->run_dir, config->service, listener->path);

    if (err != APM_OK)
        return err;
    if (listener->is_view)
        admin_view_path(listener->path);
    listener->socket = zmq_socket(config->zmq, ZMQ_ROUTER);
    if (listener->socket == nullptr)
        return APM_ERR_IO;
    set_option(listener->socket, ZMQ_ROUTER_MANDATORY, 1);
    set_option(listener->socket, ZMQ_SNDHWM, QUEUE_MESSAGES_MAX);
    set_option(listener->socket, ZMQ_RCVHWM, QUEUE_MESSAGES_MAX);
    set_option(listener->socket, ZMQ_LINGER, LINGER_MS);
    const int64_t frame_max = ADMIN_FRAME_BYTES_MAX;
    int failed = zmq_setsockopt(listener->socket, ZMQ_MAXMSGSIZE, &frame_max, sizeof(frame_max));
    MUST(failed == 0);
    err = bind_socket(listener);
    if (err != APM_OK) {
        zmq_close(listener->socket);
        return err;
    }
    loop_add_socket(config->loop, listener->socket, &listener->is_socket_used,
                    (struct loop_fn){on_readable, listener});
    return APM_OK;
}

static void close_listener(const struct listener *listener)
{
    loop_remove_socket(listener->admin->config.loop, listener->socket);
    zmq_close(listener->socket);
    (void)unlink(listener->path);
}

enum apm_err admin_start(const struct admin_config *config, struct admin **ret_admin)
{
    struct admin *admin = mem_new(1, sizeof(*admin));

    admin->config = *config;
    admin->full = (struct listener){.admin = admin};
    admin->view = (struct listener){.admin = admin, .is_view = true};
    enum apm_err err = open_listener(&admin->full);
    if (err == APM_OK && (err = open_listener(&admin->view)) != APM_OK)
        close_listener(&admin->full);
    if (err != APM_OK) {
        free(admin);
        return err;
    }
    loop_add_hook(config->loop, (struct loop_hook){turn, deadline_ms, admin});
    *ret_admin = admin;
    return APM_OK;
}

static void keep_path(struct listener *listener)
{
    char endpoint[ADMIN_PATH_MAX + 8];

    if (access(listener->path, F_OK) == 0 || errno != ENOENT)
        return;
    (void)snprintf(endpoint, sizeof(endpoint), "ipc://%s", listener->path);
    (void)zmq_unbind(listener->socket, endpoint);
    enum apm_err err = bind_socket(listener);
    listener->is_socket_used = true; /* questions may have come meanwhile */
    LOG_WARN("socket_was_removed", F_STR("path", listener->path), F_STR("done", "bound again"),
             F_ERR(err));
}

void admin_keep_path(struct admin *admin)
{
    keep_path(&admin->full);
    keep_path(&admin->view);
}

void admin_destroy(struct admin **admin)
{
    if (*admin == nullptr)
        return;
    loop_remove_hook((*admin)->config.loop, *admin);
    close_listener(&(*admin)->view);
    close_listener(&(*admin)->full);
    free(*admin);
    *admin = nullptr;
}
