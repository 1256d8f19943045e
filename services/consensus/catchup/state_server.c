#include "services/consensus/catchup/state_server.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/catchup/told_debts.h"

/* While a request waits for the budget, or for room in the peer's queue. */
constexpr unsigned RETRY_MS = 10;

static void send(struct state_server *server, uint32_t to, enum wire_id id, const void *message)
{
    serve_charge(server->server, to,
                 (struct serve_cost){.n_reads = 1, .bytes = wire_encoded_max(id, message)});
    (void)peers_send_bulk(server->peers, bit_u64(to), id, message); /* or it is asked again */
}

/* ---- offers ---- */

void state_server_offer(struct state_server *server, uint32_t to, uint64_t after_epoch)
{
    const struct validator_set *set = core_set(server->driver->core);
    const struct saved_state *state = state_book_offer(&server->states->book, set->epoch);
    struct span proofs[STATE_OFFER_PROOFS_MAX];
    uint8_t certificate[STATE_CERTIFICATE_BYTES_MAX];
    struct wire_state_offer offer = {.proofs = {.items = proofs}};

    if (!serve_budget_allows_block(&server->peers->served, to, clock_mono_ms()))
        return;
    for (uint32_t i = 0; i < server->epochs->n_proofs; i++) {
        const struct kept_proof *proof = &server->epochs->proofs[i];
        if (proof->epoch <= after_epoch)
            continue;
        if (offer.proofs.n == STATE_OFFER_PROOFS_MAX)
            offer.has_more = 1;
        else
            proofs[offer.proofs.n++] = span_of(proof->bytes, proof->size);
    }
    if (offer.has_more == 0 && state != nullptr && set->rules >= RULES_PRUNING) {
        offer.manifest = state->manifest.bytes;
        offer.certificate =
            span_of(certificate, state_certificate_encode(&state->certificate, certificate));
    }
    send(server, to, WIRE_state_offer, &offer);
}

/* ---- pieces of the base ---- */

static struct wire_piece answer_to(const struct wire_piece_request *request)
{
    return (struct wire_piece){
        .request = request->request, .state = request->state, .number = request->number};
}

/* nullptr: the request is not for a piece or the debts of the base. */
static const struct state_manifest *find_base(const struct state_server *server,
                                              const struct wire_piece_request *request)
{
    const struct saved_state *base = state_book_base(&server->states->book);

    if (base == nullptr || !hash_eq(&base->manifest.id, &request->state) ||
        request->number > base->manifest.n_pieces)
        return nullptr;
    return &base->manifest;
}

/* False: the piece is damaged, or a newer base has replaced this one meanwhile. */
static bool take_base_row(struct state_server *server, const struct db_rows *rows, uint8_t *buffer,
                          struct span *ret_bytes)
{
    const struct base_read *read = &server->base_read;
    const struct state_manifest *base = find_base(server, &read->request);

    if (base == nullptr || db_rows_n(rows) != 1)
        return false;
    if (read->request.number == base->n_pieces) {
        const struct ledger_state row = ledger_state_of(rows, 0);
        serve_charge(server->server, read->to, (struct serve_cost){.bytes = row.debts.size});
        if (row.height != base->height)
            return false;
        *ret_bytes = span_of(buffer, told_debts_pick(row.debts, buffer));
        return true;
    }
    const struct span piece = ledger_state_piece_of(rows);
    if (!state_piece_is_right(base, read->request.number, piece)) {
        serve_charge(server->server, read->to, (struct serve_cost){.bytes = piece.size});
        return false;
    }
    *ret_bytes = piece;
    return true;
}

static void on_base_row(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct state_server *server = context;
    struct wire_piece piece = answer_to(&server->base_read.request);
    uint8_t *buffer = mem_new(1, STATE_PIECE_BYTES);

    server->base_read.is_open = false;
    piece.is_gone = err != APM_OK || !take_base_row(server, rows, buffer, &piece.bytes);
    send(server, server->base_read.to, WIRE_piece, &piece);
    free(buffer);
}

/* True: on_base_row will answer the request. */
static bool read_base(struct state_server *server, uint32_t to,
                      const struct wire_piece_request *request)
{
    const struct state_manifest *base = find_base(server, request);
    struct base_read *read = &server->base_read;

    if (base == nullptr)
        return false;
    *read = (struct base_read){.to = to, .request = *request};
    const struct db_query query =
        request->number == base->n_pieces
            ? ledger_state_base()
            : ledger_state_piece(&read->request.state, (uint32_t)request->number);
    read->is_open = store_ask(server->server->store, query, on_base_row, server) == APM_OK;
    return read->is_open;
}

/* ---- pieces of files ---- */

static bool is_held(const struct state_hold *hold)
{
    return hold->file.tail != nullptr;
}

/* A state is served by its id, whether or not its certificate has reached this node. */
static bool hold_state(struct state_server *server, uint32_t to,
                       const struct wire_piece_request *request, uint64_t now_ms)
{
    struct state_hold *hold = &server->holds[to];
    const struct saved_state *state = state_book_at(&server->states->book, request->height);

    if (!is_held(hold) || !hash_eq(&hold->file.manifest.id, &request->state)) {
        state_file_close(&hold->file);
        if (state == nullptr || !hash_eq(&state->manifest.id, &request->state) ||
            states_open(server->states, request->height, &hold->file) != APM_OK)
            return false;
        hold->opened_ms = now_ms;
        serve_charge(server->server, to, (struct serve_cost){.bytes = hold->file.debts.size});
    }
    hold->used_ms = now_ms;
    return true;
}

/* False: the held file has no such piece, or is damaged. */
static bool read_piece(struct state_server *server, uint32_t to, uint64_t number, uint8_t *buffer,
                       struct span *ret_bytes)
{
    struct state_file *file = &server->holds[to].file;

    if (number > file->manifest.n_pieces)
        return false;
    if (number == file->manifest.n_pieces) {
        serve_charge(server->server, to, (struct serve_cost){.bytes = file->debts.size});
        *ret_bytes = span_of(buffer, told_debts_pick(file->debts, buffer));
        return true;
    }
    enum apm_err err = state_file_piece(file, (uint32_t)number, buffer);
    if (err == APM_OK) {
        *ret_bytes = span_of(buffer, state_piece_size(&file->manifest, (uint32_t)number));
        return true;
    }
    if (err == APM_ERR_CORRUPT)
        states_discard(server->states, file->manifest.height, "a piece does not match its hash");
    state_file_close(file);
    return false;
}

/* ---- requests ---- */

static void serve_oldest(struct state_server *server, uint32_t to, uint64_t now_ms)
{
    struct state_hold *hold = &server->holds[to];
    const struct wire_piece_request request = hold->waiting[0];
    struct wire_piece piece = answer_to(&request);
    uint8_t *buffer = mem_new(1, STATE_PIECE_BYTES);

    memmove(hold->waiting, hold->waiting + 1, --hold->n_waiting * sizeof(request));
    piece.is_gone = !hold_state(server, to, &request, now_ms) ||
                    !read_piece(server, to, request.number, buffer, &piece.bytes);
    if (!piece.is_gone || !read_base(server, to, &request))
        send(server, to, WIRE_piece, &piece);
    free(buffer);
}

void state_server_request(struct state_server *server, uint32_t to,
                          const struct wire_piece_request *request)
{
    struct state_hold *hold = &server->holds[to];

    if (hold->n_waiting == PIECES_WAITING_MAX) /* the peer has given up on the oldest */
        memmove(hold->waiting, hold->waiting + 1, --hold->n_waiting * sizeof(*request));
    hold->waiting[hold->n_waiting++] = *request;
    hold->used_ms = clock_mono_ms();
}

static bool is_due(const struct state_server *server, uint32_t to, uint64_t now_ms)
{
    return server->holds[to].n_waiting > 0 && !server->base_read.is_open &&
           bus_bulk_room(server->peers->bus, to) >= BUS_BULK_BYTES_MAX / 2 &&
           serve_budget_allows_range(&server->peers->served, to, now_ms);
}

void state_server_turn(struct state_server *server, uint64_t now_ms)
{
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        struct state_hold *hold = &server->holds[i];
        bool is_idle = now_ms >= hold->used_ms + STATE_HOLD_IDLE_MS;
        if (is_idle)
            hold->n_waiting = 0;
        if (is_held(hold) && (is_idle || now_ms >= hold->opened_ms + STATE_HOLD_MAX_MS))
            state_file_close(&hold->file);
    }
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        uint32_t to = (server->next + i) % VALIDATORS_MAX;
        if (is_due(server, to, now_ms)) {
            server->next = to + 1;
            serve_oldest(server, to, now_ms);
            return;
        }
    }
}

uint64_t state_server_deadline(const struct state_server *server)
{
    uint64_t due = CLOCK_NEVER;

    for (uint32_t to = 0; to < VALIDATORS_MAX && due != 0; to++) {
        if (server->holds[to].n_waiting == 0)
            continue;
        uint64_t now_ms = clock_mono_ms();
        due = is_due(server, to, now_ms) ? 0 : now_ms + RETRY_MS;
    }
    return due;
}

void state_server_stop(struct state_server *server)
{
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        state_file_close(&server->holds[i].file);
}
