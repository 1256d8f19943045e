/* Several connections that look like one, and are believed only if enough of them agree. */
#include "services/libapm2/panel.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/matter.h"

/* Between attempts to ask a node that is not connected: at first, and once it has had time. */
#define CONNECT_MS 5u
#define ABSENT_MS 50u
#define CONNECTING_MS 500u
#define AGAIN_MS 50u  /* after a refusal */
#define ROUND_MS 400u /* from the first word, until all are asked, and again; doubled each time */
#define ROUNDS_SLOWER 4u /* doublings */
/* Until the outcome of a bundle whose turn it is; then others are asked. */
#define SILENT_MS 2000u
/* A node is out of reach when sending has failed for so long, with no longer pause in between. */
#define OUT_OF_REACH_MS 1500u
#define ATTEMPTS_APART_MS 2000u

struct seat {
    char node[ID_BYTES_MAX + 1];
    struct apm2_client *client; /* NULL: was not needed yet */
    uint64_t opened_ms;
    uint64_t heard_ms;
    uint64_t first_failure_ms, last_failure_ms; /* to send; 0: the last attempt has worked */
};

struct apm2_panel {
    struct apm2_cluster *cluster;
    const struct apm2_key *key; /* NULL: not signed in */
    bool trusts_first;
    uint64_t epoch;  /* whose validators sit in it */
    uint32_t n;      /* seats; the first is the node that everything is sent to */
    uint32_t needed; /* to agree */
    struct seat seats[VALIDATORS_MAX];
    uint32_t speaker; /* the seat that is being read */
    uint64_t speaker_until_ms;
    struct matters matters;
    uint64_t progress_ms, progress_rank; /* of the newest outcome that the first has told */
    bool is_first_useless;
};

/* ---- seats ---- */

/* Members may change places while the panel sits. */
static uint32_t place_of(const struct membership *members, const char *node)
{
    uint32_t i = 0;

    while (i < members->n && strcmp(members->cards[i].id, node) != 0)
        i++;
    return i;
}

static bool open_seat(struct apm2_panel *panel, struct seat *seat,
                      struct apm2_error_detail *ret_detail)
{
    if (seat->client != NULL)
        return true;
    if (!apm2_client_new(panel->cluster, place_of(&panel->cluster->members, seat->node),
                         &seat->client, ret_detail))
        return false;
    seat->opened_ms = clock_mono_ms();
    if (panel->key != NULL)
        apm2_client_sign_in(seat->client, panel->key);
    return true;
}

/* So many that f of them may be silent, and f may lie: only f are either. */
static uint32_t n_first_asked(const struct apm2_panel *panel)
{
    uint32_t n = 2 * panel->needed - 1;

    return n < panel->n ? n : panel->n;
}

/* Validators that are in force now, as far as is proven. The first may be none any more: then it
 * may lie beside f of them. */
static void fill_seats(struct apm2_panel *panel, const struct membership *members,
                       const char *first)
{
    uint32_t at = place_of(members, first);

    panel->needed = agreement_needed(members->n) + (at == members->n ? 1 : 0);
    for (uint32_t i = 1; i <= members->n && panel->n < VALIDATORS_MAX; i++) {
        const char *node = members->cards[(at + i) % members->n].id;
        if (node[0] != 0 && strcmp(node, first) != 0)
            (void)snprintf(panel->seats[panel->n++].node, ID_BYTES_MAX + 1, "%s", node);
    }
}

static void assign_seats(struct apm2_panel *panel, uint32_t first)
{
    memset(panel->seats, 0, sizeof(panel->seats));
    panel->epoch = panel->cluster->epoch;
    panel->n = 1;
    panel->needed = 1;
    panel->speaker = 0;
    (void)snprintf(panel->seats[0].node, sizeof(panel->seats[0].node), "%s",
                   panel->cluster->members.cards[first].id);
    if (!panel->trusts_first)
        fill_seats(panel, &panel->cluster->newest->members, panel->seats[0].node);
}

/* A seat that cannot be opened now is tried again when it is needed. */
static void open_first_asked(struct apm2_panel *panel)
{
    for (uint32_t i = 0; i < n_first_asked(panel); i++)
        (void)open_seat(panel, &panel->seats[i], NULL);
}

bool apm2_panel_new(struct apm2_cluster *cluster, uint32_t first, bool trusts_first,
                    struct apm2_panel **ret_panel, struct apm2_error_detail *ret_detail)
{
    if (first >= cluster->members.n)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "no such node");

    struct apm2_panel *panel = mem_new(1, sizeof(*panel));
    panel->cluster = cluster;
    panel->trusts_first = trusts_first;
    assign_seats(panel, first);
    if (!open_seat(panel, &panel->seats[0], ret_detail)) {
        apm2_panel_close(&panel);
        return false;
    }
    open_first_asked(panel);
    *ret_panel = panel;
    return true;
}

void panel_disconnect(struct apm2_panel *panel)
{
    for (uint32_t i = 0; i < panel->n; i++)
        apm2_client_close(&panel->seats[i].client);
}

/* Closes the connection if its node has no seat any more. */
static void move_connection(struct apm2_panel *panel, struct seat *old)
{
    for (uint32_t i = 0; i < panel->n; i++) {
        if (strcmp(panel->seats[i].node, old->node) == 0) {
            panel->seats[i] = *old;
            return;
        }
    }
    apm2_client_close(&old->client);
}

void panel_turn_to(struct apm2_panel *panel, uint32_t first)
{
    struct seat old[VALIDATORS_MAX];
    uint32_t n_old = panel->n;

    matters_end_all(&panel->matters);
    panel->is_first_useless = false;
    if (panel->epoch != panel->cluster->epoch)
        panel_disconnect(panel);
    apm2_client_close(&panel->seats[0].client);
    memcpy(old, panel->seats, sizeof(old));
    assign_seats(panel, first);
    for (uint32_t i = 0; i < n_old; i++)
        move_connection(panel, &old[i]);
    open_first_asked(panel);
    /* A node that has taken new keys is silent to this client, and only the others can tell why. */
    for (uint32_t i = 1; i < panel->n; i++)
        if (panel->seats[i].client != NULL)
            client_follow(panel->seats[i].client);
}

struct panel_shape panel_shape(const struct apm2_panel *panel)
{
    return (struct panel_shape){panel->n, panel->needed, n_first_asked(panel)};
}

const char *panel_seat_node(const struct apm2_panel *panel, uint32_t seat)
{
    return panel->seats[seat].node;
}

void panel_doubt(struct apm2_panel *panel, uint32_t seat)
{
    uint32_t place = place_of(&panel->cluster->members, panel->seats[seat].node);

    if (place < panel->cluster->members.n)
        panel->cluster->is_doubted[place] = true;
}

uint64_t panel_doubted(const struct apm2_panel *panel)
{
    const struct membership *members = &panel->cluster->members;
    uint64_t seats = 0;

    for (uint32_t place = 0; place < members->n; place++)
        for (uint32_t i = 0; panel->cluster->is_doubted[place] && i < panel->n; i++)
            if (strcmp(panel->seats[i].node, members->cards[place].id) == 0)
                seats |= UINT64_C(1) << i;
    return seats;
}

bool panel_is_out_of_reach(const struct apm2_panel *panel, uint32_t seat)
{
    const struct seat *self = &panel->seats[seat];

    return self->last_failure_ms >= self->first_failure_ms + OUT_OF_REACH_MS &&
           clock_mono_ms() < self->last_failure_ms + ATTEMPTS_APART_MS;
}

uint64_t panel_silence_ms(const struct apm2_panel *panel, uint32_t seat)
{
    return clock_mono_ms() - panel->seats[seat].heard_ms;
}

void panel_sign_in(struct apm2_panel *panel, const struct apm2_key *key)
{
    panel->key = key;
    for (uint32_t i = 0; i < panel->n; i++)
        if (panel->seats[i].client != NULL)
            apm2_client_sign_in(panel->seats[i].client, key);
}

/* ---- matters ---- */

void apm2_panel_forget(struct apm2_panel *panel, uint64_t request)
{
    matter_end(&panel->matters, matter_find(&panel->matters, request));
}

void apm2_panel_close(struct apm2_panel **panel)
{
    struct apm2_panel *self = *panel;
    if (self == NULL)
        return;

    matters_end_all(&self->matters);
    panel_disconnect(self);
    free(self);
    *panel = NULL;
}

uint32_t apm2_panel_told(struct apm2_panel *panel, uint64_t request)
{
    const struct matter *matter = matter_find(&panel->matters, request);
    uint32_t n_told = 0;

    for (uint32_t i = 0; matter != NULL && i < panel->n; i++)
        n_told += matter->opinions[i].is_told;
    return n_told;
}

/* ---- out ---- */

static void note_attempt(struct seat *seat, bool is_sent)
{
    uint64_t now_ms = is_sent ? 0 : clock_mono_ms();

    if (is_sent || seat->last_failure_ms == 0 ||
        now_ms >= seat->last_failure_ms + ATTEMPTS_APART_MS)
        seat->first_failure_ms = now_ms;
    seat->last_failure_ms = now_ms;
}

static bool send_to(struct apm2_panel *panel, uint32_t i, const struct panel_request *request,
                    struct apm2_error_detail *ret_detail)
{
    struct seat *seat = &panel->seats[i];
    bool is_sent = open_seat(panel, seat, ret_detail);

    if (is_sent && request->bundle != NULL)
        is_sent = apm2_client_submit(seat->client, request->number, request->bundle, ret_detail);
    else if (is_sent)
        is_sent = apm2_client_query(seat->client, request->number, request->verb, request->args,
                                    ret_detail);
    note_attempt(seat, is_sent);
    return is_sent;
}

static struct matter *add_matter(struct apm2_panel *panel, const struct panel_request *request)
{
    struct matter *matter = matter_add(&panel->matters, panel->n, request->number);
    const struct apm2_bundle *bundle = request->bundle;

    if (bundle != NULL) {
        matter->bundle = mem_new(1, sizeof(*bundle) + bundle->size);
        memcpy(matter->bundle, bundle, sizeof(*bundle) + bundle->size);
        matter->signed_ms = request->signed_ms;
        matter->is_shown_early = request->is_shown_early;
    }
    return matter;
}

bool panel_send(struct apm2_panel *panel, const struct panel_request *request,
                struct apm2_error_detail *ret_detail)
{
    if (request->seat >= panel->n)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "no such node");
    if (!send_to(panel, request->seat, request, ret_detail))
        return false;
    if (panel->needed == 1)
        return true;
    struct matter *matter = matter_find(&panel->matters, request->number);
    if (matter == NULL)
        matter = add_matter(panel, request);
    matter->refusal_rule = request->refusal_rule;
    matter->n_owed[request->seat] += request->bundle == NULL;
    return true;
}

bool apm2_panel_submit(struct apm2_panel *panel, uint64_t request, const struct apm2_bundle *bundle,
                       struct apm2_error_detail *ret_detail)
{
    return panel_send(panel, &(struct panel_request){.number = request, .bundle = bundle},
                      ret_detail);
}

static void ask_seat(struct apm2_panel *panel, struct matter *matter, uint32_t i, uint64_t now_ms)
{
    const struct panel_request request = {.number = matter->request.number,
                                          .bundle = matter->bundle};
    bool is_sent = send_to(panel, i, &request, NULL);
    bool is_connecting = now_ms < panel->seats[i].opened_ms + CONNECTING_MS;

    matter->ask_ms[i] = is_sent ? CLOCK_NEVER : now_ms + (is_connecting ? CONNECT_MS : ABSENT_MS);
    if (is_sent && !matter->is_spread)
        matter->shown |= UINT64_C(1) << i;
}

/* Some are silent, or honest ones have seen different moments. */
static void begin_round(const struct apm2_panel *panel, struct matter *matter, uint64_t now_ms)
{
    bool is_first = matter->n_rounds == 0;

    for (uint32_t i = 0; i < panel->n; i++)
        if (matter->opinions[i].is_told || (matter->refusers >> i & 1) != 0 ||
            (is_first && i >= n_first_asked(panel)))
            matter->ask_ms[i] = now_ms;
    matter->round_ms = now_ms + (ROUND_MS << (matter->n_rounds < ROUNDS_SLOWER ? matter->n_rounds
                                                                               : ROUNDS_SLOWER));
    matter->n_rounds++;
}

/* While the first node tells the outcomes of older bundles, this one is waiting for its turn. */
static void spread_unless_in_line(const struct apm2_panel *panel, struct matter *matter,
                                  uint64_t now_ms)
{
    if (panel->progress_rank < matter->age_rank && now_ms < panel->progress_ms + SILENT_MS) {
        matter->spread_ms = panel->progress_ms + SILENT_MS;
        return;
    }
    matter->shown = 0; /* what they were shown may have been lost */
    matter_spread(matter, n_first_asked(panel));
}

static void ask_due(struct apm2_panel *panel)
{
    uint64_t now_ms = clock_mono_ms();

    for (struct matter *matter; (matter = matter_take_due(&panel->matters, now_ms)) != NULL;) {
        if (!matter->is_spread && now_ms >= matter->spread_ms)
            spread_unless_in_line(panel, matter, now_ms);
        if (now_ms >= matter->round_ms)
            begin_round(panel, matter, now_ms);
        for (uint32_t i = 0; i < panel->n; i++)
            if (now_ms >= matter->ask_ms[i])
                ask_seat(panel, matter, i, now_ms);
        matter_schedule(&panel->matters, matter);
    }
}

/* ---- in ---- */

static void judge_seats(const struct apm2_panel *panel, const struct matter *matter,
                        uint32_t speaker)
{
    for (uint32_t i = 0; i < panel->n; i++) {
        uint32_t place = place_of(&panel->cluster->members, panel->seats[i].node);
        if (place == panel->cluster->members.n)
            continue;
        panel->cluster->is_witness[place] = matter->opinions[i].is_told;
        if (agreement_contradicts(&matter->opinions[i], &matter->opinions[speaker]))
            panel->cluster->is_doubted[place] = true;
    }
}

static void ask_others(const struct apm2_panel *panel, struct matter *matter)
{
    if (matter->round_ms == CLOCK_NEVER)
        matter->round_ms = clock_mono_ms() + ROUND_MS;
    matter_spread(matter, n_first_asked(panel));
}

/* True: enough say it now. */
static bool hear(struct apm2_panel *panel, struct matter *matter, uint32_t seat,
                 const struct opinion *opinion)
{
    if (!opinion->is_told)
        return false;
    matter->opinions[seat] = *opinion;
    if (!agreement_reached(matter->opinions, panel->n, seat, panel->needed)) {
        ask_others(panel, matter);
        return false;
    }
    judge_seats(panel, matter, seat);
    panel->is_first_useless |=
        !matter->opinions[0].is_told &&
        (clock_mono_ms() >= matter->spread_ms || (matter->refusers & 1) != 0);
    matter_end(&panel->matters, matter);
    return true;
}

static uint32_t count_within_reach(const struct apm2_panel *panel)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < panel->n; i++)
        n += !panel_is_out_of_reach(panel, i);
    return n;
}

/* Honest validators give the same reason, unless they are of different versions or at different
 * heights. So any f + 1 refusals will do, but only once all have been asked a second time. That
 * also gives one that lags the time to learn of a bundle that another has taken. */
static bool is_refusal_final(const struct apm2_panel *panel, const struct matter *matter,
                             uint32_t seat)
{
    uint32_t n_refusals = 0, n_alike = 0;
    bool has_outcome = false;

    for (uint32_t i = 0; i < panel->n; i++) {
        bool has_refused = (matter->refusers >> i & 1) != 0;
        n_refusals += has_refused;
        n_alike += has_refused && hash_eq(&matter->refusals[i], &matter->refusals[seat]);
        has_outcome |= matter->opinions[i].is_told;
    }
    bool is_taken =
        has_outcome || (matter->spread_ms != CLOCK_NEVER && (matter->refusers & 1) == 0);
    if ((n_alike >= panel->needed && !is_taken) ||
        (n_refusals >= panel->needed && matter->n_rounds > 1))
        return true;
    return matter->refusal_rule == REFUSAL_CONFIRMED_IF_POSSIBLE && seat == 0 && !has_outcome &&
           (panel_doubted(panel) & 1) == 0 && count_within_reach(panel) < panel->needed;
}

/* That the first node is busy is its own word. Others are asked again. */
static bool hear_refusal(const struct apm2_panel *panel, struct matter *matter, uint32_t seat,
                         const struct apm2_reply *reply)
{
    if (matter->refusal_rule != REFUSAL_OF_FIRST && !error_is_passing(reply->error)) {
        if (matter->refusals == NULL)
            matter->refusals = mem_new(panel->n, sizeof(*matter->refusals));
        matter->refusers |= UINT64_C(1) << seat;
        matter->refusals[seat] = opinion_of_refusal(reply);
        if (is_refusal_final(panel, matter, seat))
            return true;
        ask_others(panel, matter);
        return false;
    }
    if (seat == 0 && !matter->opinions[0].is_told)
        return true;
    matter->ask_ms[seat] = clock_mono_ms() + AGAIN_MS;
    return false;
}

static bool hear_reply(struct apm2_panel *panel, struct matter *matter, uint32_t seat,
                       const struct apm2_reply *reply)
{
    struct opinion opinion;

    if (!matter->is_spread && (matter->shown >> seat & 1) != 0) {
        matter_hear_early(matter, seat, reply);
        return false;
    }
    switch (reply->kind) {
    case APM2_ACCEPTED:
        if (seat != 0 || matter->spread_ms != CLOCK_NEVER)
            return seat == 0;
        matter->spread_ms = clock_mono_ms() + SILENT_MS;
        if (matter->is_shown_early && !matter->is_spread)
            matter_show_early(matter, n_first_asked(panel));
        return true;
    case APM2_REFUSED:
        return hear_refusal(panel, matter, seat, reply);
    case APM2_OUTCOME:
        if (reply->height == 0) /* it expired: nothing has happened */
            return hear_refusal(panel, matter, seat, reply);
        if (seat == 0) {
            panel->progress_ms = clock_mono_ms();
            panel->progress_rank = matter->age_rank;
        }
        opinion = opinion_of_outcome(reply);
        return hear(panel, matter, seat, &opinion);
    case APM2_ANSWER:
        if (matter->n_owed[seat] == 0) /* parsing them all would keep us from the other seats */
            return false;
        matter->n_owed[seat]--;
        return true;
    }
    return false;
}

/* True: it is to be told. */
static bool take(struct apm2_panel *panel, uint32_t seat, struct apm2_reply *reply)
{
    struct matter *matter = matter_find(&panel->matters, reply->request);

    panel->seats[seat].heard_ms = clock_mono_ms();
    if (matter == NULL)
        return panel->needed == 1;
    if ((reply->kind == APM2_ANSWER) != (matter->bundle == NULL))
        return false;

    reply_resolve_pruned(reply, matter->signed_ms);
    bool is_told = hear_reply(panel, matter, seat, reply);
    matter = matter_find(&panel->matters, reply->request); /* an agreement has ended it */
    if (matter != NULL)
        matter_schedule(&panel->matters, matter);
    return is_told;
}

/* The seats take turns, so that one that never stops does not drown the others. */
bool apm2_panel_next(struct apm2_panel *panel, struct apm2_reply *ret_reply)
{
    struct apm2_reply reply;

    ask_due(panel);
    for (uint32_t i = 0; i <= panel->n; i++) {
        struct apm2_client *client = panel->seats[panel->speaker].client;
        while (client != NULL && clock_mono_ms() < panel->speaker_until_ms &&
               apm2_client_next(client, &reply)) {
            if (!take(panel, panel->speaker, &reply))
                continue;
            *ret_reply = reply;
            return true;
        }
        panel->speaker = (panel->speaker + 1) % panel->n;
        panel->speaker_until_ms = clock_mono_ms() + CLIENT_TURN_MS;
    }
    return false;
}

void panel_follow(struct apm2_panel *panel)
{
    if (panel->seats[0].client != NULL)
        client_follow(panel->seats[0].client);
}

bool panel_is_first_useless(const struct apm2_panel *panel)
{
    return panel->is_first_useless;
}

/* ---- waiting ---- */

uint32_t panel_poll_items(const struct apm2_panel *panel, zmq_pollitem_t *ret_items)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < panel->n; i++)
        if (panel->seats[i].client != NULL)
            ret_items[n++] = client_poll_item(panel->seats[i].client);
    return n;
}

void panel_polled(struct apm2_panel *panel, const zmq_pollitem_t *items)
{
    for (uint32_t i = 0; i < panel->n; i++)
        if (panel->seats[i].client != NULL)
            client_polled(panel->seats[i].client, items++);
}

uint64_t panel_idle_ms(const struct apm2_panel *panel, uint64_t max_ms)
{
    uint64_t now_ms = clock_mono_ms(), due_ms = agenda_next_ms(&panel->matters.agenda);

    if (due_ms <= now_ms)
        return 0;
    return due_ms - now_ms < max_ms ? due_ms - now_ms : max_ms;
}

void apm2_panel_wait(struct apm2_panel *panel, int timeout_ms)
{
    struct apm2_client *clients[VALIDATORS_MAX];
    uint64_t idle_ms = panel_idle_ms(panel, timeout_ms < 0 ? CLOCK_NEVER : (uint64_t)timeout_ms);
    uint32_t n = 0;

    for (uint32_t i = 0; i < panel->n; i++)
        if (panel->seats[i].client != NULL)
            clients[n++] = panel->seats[i].client;
    apm2_client_wait(clients, n, idle_ms <= INT_MAX ? (int)idle_ms : -1);
}
