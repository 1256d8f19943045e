/* Visits to peers that are not heard, through their client port, which accepts any key.
 *
 * Who was away while others changed their transport keys knows only keys that nobody has any more:
 * its calls reach nobody, and it lets nobody in. The same goes for a new node, which knows genesis.
 * But the others know its card. So they come as clients, and whoever knows the newer epochs tells
 * the other. Nothing depends on who tells: each proof and card is checked against the set before.
 *
 * Who has another address is heard by nobody either, and shows its new card on its visits. Two that
 * moved at the same time look for each other where neither is: so as long as somebody is silent, a
 * peer that is heard is visited now and then, too, and tells all cards that it has. Among them may
 * be this node's own, signed elsewhere with the same key.
 */
#include "services/consensus/epochs/epochs.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_read.h"
#include "common/platform/os/clock.h"
#include "services/consensus/query/query.h"
#include "common/platform/net/client_connection.h"

constexpr unsigned SILENT_MS = 3000;
constexpr unsigned VISIT_MS = 2000;
constexpr unsigned PAUSE_MS = 1000;
constexpr unsigned POLL_MS = 50;
constexpr unsigned OUTCAST_PAUSE_MS = 4000;
/* So that each message fits into a query's arguments. */
constexpr unsigned CARDS_TOLD = 16;
/* In each of so many rounds through the silent ones, one that is heard is asked, too. */
constexpr unsigned INFORMANT_ROUNDS = 4;
/* In one visit: the next one goes on. */
constexpr unsigned PROOFS_TOLD_MAX = 256;
/* The answer to what was told: an epoch, or an error. */
constexpr unsigned RECEIPT_BYTES_MAX = 512;

enum { ASKED = 1, TOLD = 2 }; /* numbers of requests */

/* ---- the host ---- */

/* Two that T0 recovered in different ways are in the same epoch, and have no proof to learn. */
static void add_recovery(const struct epochs *epochs, json_t *message)
{
    json_t *recovery = recovery_json(epochs);

    if (recovery != nullptr)
        json_object_set_new(message, "recovery", recovery);
}

/* False: the visitor's card is forged. */
static bool hear_question(struct epochs *epochs, struct query_args *args, uint64_t *ret_after)
{
    const json_t *question = query_json(args);
    bool is_good = newest_hear_card(epochs, json_object_get(question, "card"));

    if (!json_field_u64(question, "after", INT64_MAX, ret_after))
        *ret_after = 0;
    recovery_compare(epochs, json_object_get(question, "recovery"));
    return is_good;
}

enum apm_err query_epochs(struct epochs *epochs, struct query_args *args, struct buf *ret_body)
{
    uint64_t after = 0;

    if (!hear_question(epochs, args, &after)) {
        admin_error_body(ret_body, "this card is not signed by the key that it names", nullptr);
        return APM_ERR_REJECTED;
    }
    uint64_t newest = newest_epoch(epochs), last = after;
    json_t *proofs = json_array(), *cards = nullptr, *answer = nullptr;
    for (uint32_t i = 0; i < epochs->n_proofs; i++) {
        const struct kept_proof *kept = &epochs->proofs[i];
        if (kept->epoch <= after || json_array_size(proofs) == SUCCESSION_PROOFS_MAX)
            continue;
        json_array_append_new(proofs, json_of_span_hex(span_of(kept->bytes, kept->size)));
        last = kept->epoch;
    }
    cards =
        last >= newest ? succession_cards_json(epochs->newest, 0, VALIDATORS_MAX) : json_array();
    answer =
        json_pack("{s:I, s:o, s:o}", "epoch", (json_int_t)newest, "proofs", proofs, "cards", cards);
    add_recovery(epochs, answer);
    return admin_body(answer, ret_body);
}

enum apm_err query_learn(struct epochs *epochs, struct query_args *args, struct buf *ret_body)
{

    if (epochs->driver->phase != NODE_RUNNING) {
        admin_error_body(ret_body, "this node is not running consensus yet", "try again");
        return APM_ERR_BUSY;
    }
    const json_t *news = query_json(args);
    bool is_good = newest_read(epochs, news);
    if (is_good)
        return admin_body(json_pack("{s:I, s:b}", "epoch", (json_int_t)newest_epoch(epochs),
                                    "goes_on", recovery_has_rival(epochs)),
                          ret_body);
    admin_error_body(ret_body, "these proofs or cards do not follow from this node's genesis",
                     "name the genesis file of its own cluster");
    return APM_ERR_REJECTED;
}

/* ---- the visitor ---- */

static bool send(struct epochs *epochs, uint64_t request, const char *verb, json_t *args)
{
    struct visit *visit = &epochs->visit;
    char *text = json_dumps(args, JSON_COMPACT);
    struct wire_query query = {.request = request,
                               .verb = span_of(verb, strlen(verb)),
                               .args = span_of(text, strlen(text))};
    enum apm_err err =
        client_connection_send(visit->line, peers_encode(epochs->peers, WIRE_query, &query));

    free(text);
    json_decref(args);
    if (err == APM_OK && request == ASKED)
        visit->awaits_epochs = true;
    else if (err == APM_OK)
        visit->n_receipts++;
    return err == APM_OK;
}

static bool ask(struct epochs *epochs)
{
    uint8_t card[CARD_BYTES_MAX];
    size_t size = card_to_record(&epochs->roster->card, card);
    json_t *question = json_pack("{s:I, s:o}", "after", (json_int_t)newest_epoch(epochs), "card",
                                 json_of_span_hex(span_of(card, size)));

    add_recovery(epochs, question);
    return send(epochs, ASKED, "epochs", question);
}

/* One after the other: the connection keeps their order. */
static void tell(struct epochs *epochs, uint64_t after)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < epochs->n_proofs && n < PROOFS_TOLD_MAX; i++) {
        const struct kept_proof *kept = &epochs->proofs[i];
        if (kept->epoch <= after)
            continue;
        json_t *proof = json_of_span_hex(span_of(kept->bytes, kept->size));
        if (!send(epochs, TOLD, "learn", json_pack("{s:[o]}", "proofs", proof)))
            return;
        n++;
    }
    for (uint32_t i = 0; i < epochs->newest->members.n; i += CARDS_TOLD) {
        json_t *cards = succession_cards_json(epochs->newest, i, CARDS_TOLD);
        if (!send(epochs, TOLD, "learn", json_pack("{s:o}", "cards", cards)))
            return;
    }
}

static void end(struct visit *visit, uint64_t now_ms)
{
    client_connection_destroy(&visit->line);
    visit->next_ms = now_ms + PAUSE_MS;
}

/* One answer for each question. Otherwise the host could keep the loop that votes busy for ever. */
static bool take_if_owed(struct visit *visit, const struct wire_answer *answer)
{
    if (answer->request == ASKED && visit->awaits_epochs)
        visit->awaits_epochs = false;
    else if (answer->request == TOLD && visit->n_receipts > 0 &&
             answer->body.size <= RECEIPT_BYTES_MAX)
        visit->n_receipts--;
    else
        return false;
    return true;
}

/* Returns whether there is nothing more to say. */
static bool take_answer(struct epochs *epochs, struct span frame)
{
    struct wire_message message;
    uint64_t theirs = 0, before = newest_epoch(epochs);

    if (wire_decode(frame, &message) != WIRE_OK || message.id != WIRE_answer ||
        !take_if_owed(&epochs->visit, &message.answer) || !json_has_few_values(message.answer.body))
        return true;
    json_t *news = admin_args(message.answer.body);
    bool is_epoch = json_field_u64(news, "epoch", INT64_MAX, &theirs);
    recovery_compare(epochs, json_object_get(news, "recovery"));
    if (epochs->visit.is_with_outcast && json_is_true(json_object_get(news, "goes_on")))
        epochs->outcasts_worked_ms = clock_mono_ms();
    bool is_good = is_epoch && newest_read(epochs, news);
    json_decref(news);
    uint64_t mine = newest_epoch(epochs);
    if (is_good && theirs == mine && message.answer.request == TOLD &&
        !epochs->visit.is_with_outcast)
        bus_dial_again(epochs->peers->bus, epochs->visit.place);
    if (!is_good || theirs == mine)
        return true;
    if (message.answer.request != ASKED)
        return false;
    if (theirs < mine)
        tell(epochs, theirs);
    else
        epochs->visit.is_asked = mine == before; /* there is more */
    return false;
}

static bool is_silent(const struct epochs *epochs, uint32_t place, uint64_t now_ms)
{
    return place != epochs->roster->self && newest_card(epochs, place) != nullptr &&
           now_ms >= bus_counters(epochs->peers->bus, place).heard_ms + SILENT_MS;
}

/* Its own key may have been replaced while it was away: it can't know that. */
static const struct card *choose_card(const struct epochs *epochs)
{
    const struct visit *visit = &epochs->visit;
    const struct card *card = newest_card(epochs, visit->place);
    const struct card *earlier =
        visit->round % 2 != 0 ? former_cards_find(replica_former_cards(epochs->replica), card)
                              : nullptr;

    return earlier != nullptr ? earlier : card;
}

static bool is_anybody_silent(const struct epochs *epochs, uint64_t now_ms)
{
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        if (is_silent(epochs, i, now_ms))
            return true;
    return false;
}

/* Somebody who is heard, another one each time. While too many are silent for a quorum, as after
 * all have moved, each round has one. */
static bool is_informant(const struct epochs *epochs, uint32_t place, uint64_t now_ms)
{
    const uint32_t n = epochs->roster->members->n, round = epochs->visit.round;
    uint32_t heard[VALIDATORS_MAX], n_heard = 0;

    for (uint32_t i = 0; i < n; i++)
        if (i != epochs->roster->self && newest_card(epochs, i) != nullptr &&
            !is_silent(epochs, i, now_ms))
            heard[n_heard++] = i;
    const uint32_t rounds = n_heard + 1 < quorum_size(n) ? 1 : INFORMANT_ROUNDS;
    return n_heard > 0 && round % rounds == 0 && place == heard[round / rounds % n_heard];
}

/* nullptr: nobody needs a visit now. */
static const struct card *choose_host(struct epochs *epochs, uint64_t now_ms)
{
    struct visit *visit = &epochs->visit;
    const struct card *outcast =
        now_ms >= visit->outcast_ms ? outcasts_next(epochs, &visit->outcast) : nullptr;

    visit->is_with_outcast = outcast != nullptr;
    if (outcast != nullptr) {
        visit->outcast_ms = now_ms + OUTCAST_PAUSE_MS;
        return outcast;
    }
    if (!is_anybody_silent(epochs, now_ms))
        return nullptr;
    do {
        visit->place = (visit->place + 1) % VALIDATORS_MAX;
        visit->round += visit->place == 0;
    } while (!is_silent(epochs, visit->place, now_ms) &&
             !is_informant(epochs, visit->place, now_ms));
    return choose_card(epochs);
}

static void begin(struct epochs *epochs, uint64_t now_ms)
{
    struct visit *visit = &epochs->visit;
    const struct card *card = choose_host(epochs, now_ms);

    visit->next_ms = now_ms + PAUSE_MS;
    if (card == nullptr)
        return;
    const struct client_target target = {card->address,
                                         card->client_port,
                                         &card->services[CARD_CONSENSUS].curve,
                                         CLIENT_QUEUE_FEW,
                                         false,
                                         nullptr};
    if (client_connection_new(epochs->env->zmq, &target, &visit->line) != APM_OK)
        return;
    visit->is_asked = visit->awaits_epochs = false;
    visit->n_receipts = 0;
    visit->next_ms = now_ms + VISIT_MS;
}

void visiting_turn(struct epochs *epochs, uint64_t now_ms)
{
    struct visit *visit = &epochs->visit;
    bool is_over = now_ms >= visit->next_ms;
    zmq_msg_t frame;

    if (visit->line == nullptr) {
        if (visit->next_ms == 0)
            visit->next_ms = now_ms + SILENT_MS; /* all have just started, perhaps */
        else if (is_over)
            begin(epochs, now_ms);
        return;
    }
    if (!visit->is_asked)
        visit->is_asked = ask(epochs);
    while (!is_over && client_connection_receive(visit->line, &frame)) {
        is_over = take_answer(epochs, span_of(zmq_msg_data(&frame), zmq_msg_size(&frame)));
        zmq_msg_close(&frame);
    }
    if (is_over)
        end(visit, now_ms);
}

uint64_t visiting_deadline(const struct epochs *epochs)
{
    const struct visit *visit = &epochs->visit;

    return visit->line != nullptr ? clock_mono_ms() + POLL_MS : visit->next_ms;
}

void visiting_stop(struct epochs *epochs)
{
    client_connection_destroy(&epochs->visit.line);
}
