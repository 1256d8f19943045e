#include "services/anti-entropy/serve/server.h"

#include <stdlib.h>
#include <sys/eventfd.h>
#include <time.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/thread.h"
#include "common/pure/base/must.h"

#define PEER_BYTES_MAX (8u * MIB)
#define SERVING_MS 100u
#define PARKED_MS 25u
#define RECONNECT_MS 300u
#define STOP_MS 2000u

/* ---- letters ---- */

static struct letter *letter_new(const struct note *note)
{
    struct letter *letter = mem_new(1, sizeof(*letter) + note->bytes.size + note->other.size);

    letter->note = *note;
    letter->note.bytes.data = letter->bytes;
    letter->note.other.data = letter->bytes + note->bytes.size;
    if (note->bytes.size > 0)
        memcpy(letter->bytes, note->bytes.data, note->bytes.size);
    if (note->other.size > 0)
        memcpy(letter->bytes + note->bytes.size, note->other.data, note->other.size);
    return letter;
}

static void letter_free(struct letter *letter)
{
    json_decref(letter->args);
    free(letter);
}

static void append(struct letters *letters, struct letter *letter)
{
    letter->next = NULL;
    *(letters->first != NULL ? &letters->last->next : &letters->first) = letter;
    letters->last = letter;
}

/* The one behind `before`, or the first. */
static struct letter *take_out(struct letters *letters, struct letter *before)
{
    struct letter **link = before != NULL ? &before->next : &letters->first, *letter = *link;

    *link = letter->next;
    if (letters->last == letter)
        letters->last = before;
    return letter;
}

static struct letters take_all(struct server *server, struct letters *shared)
{
    pthread_mutex_lock(&server->mutex);
    const struct letters all = *shared;
    shared->first = NULL;
    pthread_mutex_unlock(&server->mutex);
    return all;
}

static struct timespec after(clockid_t clock, uint64_t ms)
{
    struct timespec at;

    (void)clock_gettime(clock, &at);
    const uint64_t ns = (uint64_t)at.tv_nsec + ms * 1000000;
    return (struct timespec){at.tv_sec + (time_t)(ns / 1000000000), (long)(ns % 1000000000)};
}

/* ---- the thread ---- */

static void emit(void *context, const struct note *note)
{
    struct server *server = context;
    struct letter *letter = letter_new(note);

    pthread_mutex_lock(&server->mutex);
    if (server->out.first == NULL && !server->is_stopping)
        (void)eventfd_write(server->fd, 1);
    append(&server->out, letter);
    pthread_mutex_unlock(&server->mutex);
}

static uint64_t now_ms(void *context)
{
    (void)context;
    return clock_mono_ms();
}

static uint64_t wall_ms(void *context)
{
    (void)context;
    return clock_wall_ms();
}

/* Returns false when the thread is to end. */
static bool sleep_for(struct server *server, uint64_t ms)
{
    const struct timespec until = after(CLOCK_MONOTONIC, ms);

    pthread_mutex_lock(&server->mutex);
    if (ms > 0 && server->in.first == NULL && !server->is_stopping)
        (void)pthread_cond_clockwait(&server->told, &server->mutex, CLOCK_MONOTONIC, &until);
    const bool goes_on = !server->is_stopping;
    pthread_mutex_unlock(&server->mutex);
    return goes_on;
}

/* News of feeds counts at once, so a read sees every write that was answered before it came. */
static void sort_letters(struct server *server)
{
    for (struct letters in = take_all(server, &server->in); in.first != NULL;) {
        struct letter *letter = take_out(&in, NULL);
        const struct note *note = &letter->note;
        if (note->kind == NOTE_REQUEST) {
            MUST(wire_decode_as(WIRE_observe_relay, note->bytes, &letter->relay) == WIRE_OK);
            letter->came_ms = clock_mono_ms();
            append(&server->requests, letter);
        } else if (note->kind == NOTE_CARRIED) {
            admit_carried(server, &note->id);
            letter_free(letter);
        } else if (note->kind == NOTE_FEED || note->kind == NOTE_RETIRED) {
            keeper_take(&server->keeper, note);
            letter_free(letter);
        } else {
            append(&server->for_keeper, letter);
        }
    }
}

static void answer(struct server *server, struct letter *letter)
{
    if (requests_answer(server, letter))
        letter_free(letter);
    else
        append(&server->parked, letter);
}

/* Tenants take turns, in the order of their numbers. */
static struct letter *next_request(struct server *server)
{
    struct letter *best = server->requests.first, *before = NULL;

    for (struct letter *at = best; at->next != NULL; at = at->next) {
        if (at->next->relay.tenant - server->last_tenant - 1 <
            best->relay.tenant - server->last_tenant - 1) {
            before = at;
            best = at->next;
        }
    }
    server->last_tenant = best->relay.tenant;
    return take_out(&server->requests, before);
}

static void serve_clients(void *context)
{
    struct server *server = context;
    const uint64_t began_ms = clock_mono_ms();

    if (!sleep_for(server, 0))
        tables_fail(server->keeper.tables, "the service is stopping");
    sort_letters(server);
    while (server->requests.first != NULL && clock_mono_ms() < began_ms + SERVING_MS)
        answer(server, next_request(server));
    const uint64_t served_ms = clock_mono_ms();
    if (served_ms < server->parked_ms)
        return;
    struct letters parked = server->parked;
    for (server->parked.first = NULL; parked.first != NULL;)
        answer(server, take_out(&parked, NULL));
    server->parked_ms = 2 * clock_mono_ms() - served_ms + PARKED_MS;
}

static size_t weight_of(const struct note *note)
{
    return note->bytes.size + 32u * KIB;
}

static void tell_keeper(struct server *server)
{
    struct letters letters = server->for_keeper;

    for (server->for_keeper.first = NULL; letters.first != NULL;) {
        struct letter *letter = take_out(&letters, NULL);
        const struct note *note = &letter->note;
        if (note->kind == NOTE_IMPORTED)
            import_settle(server, note->number != 0);
        else
            keeper_take(&server->keeper, note);
        if (note->kind == NOTE_CONFIG)
            server->prune_ms = 0;
        if (note->kind == NOTE_CONFIG || note->kind == NOTE_FORK)
            server->status_ms = 0;
        pthread_mutex_lock(&server->mutex);
        if (note->kind == NOTE_PEER)
            server->peer_bytes[note->number] -= weight_of(note);
        pthread_mutex_unlock(&server->mutex);
        letter_free(letter);
    }
}

static uint64_t turn(struct server *server)
{
    struct keeper *keeper = &server->keeper;
    uint64_t wait_ms = RECONNECT_MS;

    sort_letters(server);
    tell_keeper(server);
    if (!keeper->is_loaded && keeper->config.n > 0 && tables_are_good(keeper->tables))
        keeper_load(keeper);
    if (keeper->is_loaded) {
        wait_ms = keeper_turn(keeper);
        upkeep_turn(server);
        import_turn(server);
    }
    serve_clients(server);
    if (server->requests.first != NULL || server->for_keeper.first != NULL)
        return 0;
    const uint64_t soon_ms = clock_mono_ms() + wait_ms;
    if (server->parked.first != NULL && wait_ms > PARKED_MS)
        return keeper->merge_ms != 0 ? PARKED_MS : 4 * PARKED_MS;
    return keeper->is_loaded && wait_ms > PARKED_MS &&
                   (keeper->is_importing ||
                    (server->prune_ms < soon_ms && server->pruned_ms + 1000 > clock_mono_ms()))
               ? PARKED_MS
               : wait_ms;
}

static void *run(void *argument)
{
    struct server *server = argument;
    struct keeper *keeper = &server->keeper;
    const struct db_console_setup setup = {.conninfo = server->conninfo,
                                           .program = server->program,
                                           .timeout_ms = DB_TIMEOUT_MS,
                                           .is_patient = true,
                                           .needs_primary = true};
    uint64_t connect_ms = 0;

    do {
        if (keeper->tables != NULL && tables_are_good(keeper->tables))
            continue;
        if (keeper->is_loaded)
            LOG_WARN("observed_state_unavailable", F_STR("detail", tables_detail(keeper->tables)));
        keeper->is_loaded = false;
        if (clock_mono_ms() < connect_ms)
            continue;
        tables_close(&keeper->tables);
        keeper->tables = tables_open(&setup, &keeper->config.fence);
        connect_ms = clock_mono_ms() + RECONNECT_MS;
    } while (sleep_for(server, turn(server)));
    return NULL;
}

/* ---- the event loop's side ---- */

static void destroy(struct server *server)
{
    struct letters *const lists[] = {&server->in, &server->out, &server->for_keeper,
                                     &server->requests, &server->parked};

    for (size_t i = 0; i < N_ELEMENTS(lists); i++)
        while (lists[i]->first != NULL)
            letter_free(take_out(lists[i], NULL));
    for (uint64_t i = 0; i < SERVER_CHANGES && i < server->n_changes; i++)
        buf_release(&server->changes[i]);
    keeper_release(&server->keeper);
    tables_close(&server->keeper.tables);
    free(server->conninfo);
    free(server->program);
    free(server);
}

struct server *server_start(const char *conninfo, const char *node, int fd)
{
    struct server *server = mem_new(1, sizeof(*server));

    server->conninfo = mem_strdup(conninfo);
    server->program = mem_printf("apm2-anti-entropy/%s", node);
    server->fd = fd;
    server->keeper.host =
        (struct keeper_host){server, emit, now_ms, wall_ms, serve_clients, watch_changed};
    MUST(pthread_mutex_init(&server->mutex, NULL) == 0 &&
         pthread_cond_init(&server->told, NULL) == 0);
    if (thread_start(&server->thread, run, server))
        return server;
    destroy(server);
    return NULL;
}

void server_tell(struct server *server, const struct note *note)
{
    pthread_mutex_lock(&server->mutex);
    if (note->kind != NOTE_PEER || server->peer_bytes[note->number] < PEER_BYTES_MAX) {
        if (note->kind == NOTE_PEER)
            server->peer_bytes[note->number] += weight_of(note);
        append(&server->in, letter_new(note));
        pthread_cond_signal(&server->told);
    }
    pthread_mutex_unlock(&server->mutex);
}

void server_hear(struct server *server, void (*take)(void *context, const struct note *note),
                 void *context)
{
    (void)eventfd_read(server->fd, &(eventfd_t){0});
    for (struct letters out = take_all(server, &server->out); out.first != NULL;) {
        struct letter *letter = take_out(&out, NULL);
        take(context, &letter->note);
        letter_free(letter);
    }
}

/* A thread that waits for a stuck database ends with the process. */
void server_stop(struct server **server)
{
    const struct timespec until = after(CLOCK_MONOTONIC, STOP_MS);

    if (*server == NULL)
        return;
    pthread_mutex_lock(&(*server)->mutex);
    (*server)->is_stopping = true;
    pthread_cond_signal(&(*server)->told);
    pthread_mutex_unlock(&(*server)->mutex);
    if (pthread_clockjoin_np((*server)->thread, NULL, CLOCK_MONOTONIC, &until) == 0)
        destroy(*server);
    *server = NULL;
}
