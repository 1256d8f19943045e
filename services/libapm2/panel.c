/* Several connections that look like one, and are believed only if enough of them agree. */
#include "services/libapm2/panel.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/matter.h"

#define DUE_POLL_MS 5 /* while a node is still to be asked */
#define AGAIN_MS 50u  /* after a refusal */
#define ROUND_MS 400u /* from the first word, until all are asked, and again; doubled each time */
#define ROUNDS_SLOWER 4u /* doublings */
/* Until the outcome of a bundle whose turn it is; then others are asked. */
#define SILENT_MS 2000u

struct seat {
    char node[ID_BYTES_MAX + 1];
    struct apm2_client *client; /* NULL: was not needed yet */
};

struct apm2_panel {
    struct apm2_cluster *cluster;
    const struct apm2_key *key; /* NULL: not signed in */
    uint32_t n;                 /* seats; the first is the node that everything is sent to */
    uint32_t needed;            /* to agree */
    struct seat seats[VALIDATORS_MAX];
    uint32_t speaker; /* the seat that is being read */
    uint64_t speaker_until_ms;
    struct matter *matters;
    bool is_first_silent; /* it took a bundle, and only others told what became of it */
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

bool apm2_panel_new(struct apm2_cluster *cluster, uint32_t first, bool trusts_first,
                    struct apm2_panel **ret_panel, struct apm2_error_detail *ret_detail)
{
    if (first >= cluster->members.n)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "no such node");

    struct apm2_panel *panel = mem_new(1, sizeof(*panel));
    panel->cluster = cluster;
    panel->n = 1;
    panel->needed = 1;
    (void)snprintf(panel->seats[0].node, sizeof(panel->seats[0].node), "%s",
                   cluster->members.cards[first].id);
    if (!trusts_first)
        fill_seats(panel, &cluster->newest->members, panel->seats[0].node);
    if (!open_seat(panel, &panel->seats[0], ret_detail)) {
        apm2_panel_close(&panel);
        return false;
    }
    for (uint32_t i = 1; i < n_first_asked(panel); i++)
        (void)open_seat(panel, &panel->seats[i], NULL); /* tried again when it is needed */
    *ret_panel = panel;
    return true;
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
    matter_end(matter_find(&panel->matters, request));
}

void apm2_panel_close(struct apm2_panel **panel)
{
    struct apm2_panel *self = *panel;
    if (self == NULL)
        return;

    while (self->matters != NULL)
        apm2_panel_forget(self, self->matters->request);
    for (uint32_t i = 0; i < self->n; i++)
        apm2_client_close(&self->seats[i].client);
    free(self);
    *panel = NULL;
}

uint32_t apm2_panel_told(struct apm2_panel *panel, uint64_t request)
{
    const struct matter *matter = *matter_find(&panel->matters, request);
    uint32_t n_told = 0;

    for (uint32_t i = 0; matter != NULL && i < panel->n; i++)
        n_told += matter->opinions[i].is_told;
    return n_told;
}

/* ---- out ---- */

/* The others are shown a bundle once it has an outcome, so that it costs them no more than a look
 * at its id. Earlier, they might take it for new, and pass it on once more. */
static void spread(const struct apm2_panel *panel, struct matter *matter)
{
    if (matter->is_spread)
        return;
    matter->is_spread = true;
    for (uint32_t i = 1; i < n_first_asked(panel); i++)
        matter->ask_ms[i] = 0;
}

bool apm2_panel_submit(struct apm2_panel *panel, uint64_t request, const struct apm2_bundle *bundle,
                       struct apm2_error_detail *ret_detail)
{
    if (!apm2_client_submit(panel->seats[0].client, request, bundle, ret_detail))
        return false;
    if (panel->needed == 1 || *matter_find(&panel->matters, request) != NULL)
        return true;
    struct matter *matter = matter_add(&panel->matters, panel->n, request);
    matter->bundle = mem_new(1, sizeof(*bundle) + bundle->size);
    memcpy(matter->bundle, bundle, sizeof(*bundle) + bundle->size);
    return true;
}

bool panel_ask(struct apm2_panel *panel, const struct panel_question *question)
{
    if (!apm2_client_query(panel->seats[0].client, question->request, question->verb,
                           question->args, NULL))
        return false;
    if (panel->needed == 1)
        return true;
    struct matter *matter = *matter_find(&panel->matters, question->request);
    if (matter == NULL) {
        matter = matter_add(&panel->matters, panel->n, question->request);
        matter->verb = mem_strdup(question->verb);
        matter->args = question->args != NULL ? mem_strdup(question->args) : NULL;
        matter->is_for_first = !question->is_vital;
        if (question->is_vital)
            spread(panel, matter);
    }
    matter->n_owed[0]++;
    return true;
}

static void ask_seat(struct apm2_panel *panel, struct matter *matter, uint32_t i, uint64_t now_ms)
{
    struct seat *seat = &panel->seats[i];
    bool is_sent =
        open_seat(panel, seat, NULL) &&
        (matter->bundle != NULL
             ? apm2_client_submit(seat->client, matter->request, matter->bundle, NULL)
             : apm2_client_query(seat->client, matter->request, matter->verb, matter->args, NULL));

    matter->ask_ms[i] = is_sent ? CLOCK_NEVER : now_ms + DUE_POLL_MS;
    matter->n_owed[i] += is_sent && matter->bundle == NULL;
}

/* Some are silent, or honest ones have seen different moments. */
static void begin_round(const struct apm2_panel *panel, struct matter *matter, uint64_t now_ms)
{
    bool is_first = matter->n_rounds == 0;

    for (uint32_t i = 0; i < panel->n; i++)
        if (matter->opinions[i].is_told || (is_first && i >= n_first_asked(panel)))
            matter->ask_ms[i] = now_ms;
    matter->round_ms = now_ms + (ROUND_MS << (matter->n_rounds < ROUNDS_SLOWER ? matter->n_rounds
                                                                               : ROUNDS_SLOWER));
    matter->n_rounds++;
}

static void ask_due(struct apm2_panel *panel)
{
    uint64_t now_ms = panel->matters != NULL ? clock_mono_ms() : 0;

    for (struct matter *matter = panel->matters; matter != NULL; matter = matter->next) {
        if (now_ms >= matter->spread_ms)
            spread(panel, matter);
        if (now_ms >= matter->round_ms)
            begin_round(panel, matter, now_ms);
        for (uint32_t i = 0; i < panel->n; i++)
            if (now_ms >= matter->ask_ms[i])
                ask_seat(panel, matter, i, now_ms);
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

/* What was sent later has had to wait, and may be next now. Newer matters stand first. */
static void put_off_newer(struct apm2_panel *panel, const struct matter *than)
{
    uint64_t spread_ms = clock_mono_ms() + SILENT_MS;

    for (struct matter *matter = panel->matters; matter != than; matter = matter->next)
        if (matter->spread_ms != CLOCK_NEVER)
            matter->spread_ms = spread_ms;
}

/* True: enough say it now. */
static bool hear(struct apm2_panel *panel, struct matter *matter, uint32_t seat,
                 const struct opinion *opinion)
{
    if (!opinion->is_told)
        return false;
    matter->opinions[seat] = *opinion;
    if (!agreement_reached(matter->opinions, panel->n, seat, panel->needed)) {
        if (matter->round_ms == CLOCK_NEVER)
            matter->round_ms = clock_mono_ms() + ROUND_MS;
        spread(panel, matter);
        return false;
    }
    judge_seats(panel, matter, seat);
    panel->is_first_silent = !matter->opinions[0].is_told && clock_mono_ms() >= matter->spread_ms;
    apm2_panel_forget(panel, matter->request);
    return true;
}

/* A refusal is the word of the node that was asked first; others are asked again. */
static bool hear_refusal(struct matter *matter, uint32_t seat)
{
    if (seat == 0 && !matter->opinions[0].is_told)
        return true;
    matter->ask_ms[seat] = clock_mono_ms() + AGAIN_MS;
    return false;
}

/* True: it is to be told. */
static bool take(struct apm2_panel *panel, uint32_t seat, const struct apm2_reply *reply)
{
    struct matter *matter = *matter_find(&panel->matters, reply->request);
    if (matter == NULL)
        return panel->needed == 1;
    if ((reply->kind == APM2_ANSWER) != (matter->bundle == NULL))
        return false;

    struct opinion opinion;
    switch (reply->kind) {
    case APM2_ACCEPTED:
        if (seat == 0 && matter->spread_ms == CLOCK_NEVER)
            matter->spread_ms = clock_mono_ms() + SILENT_MS;
        return seat == 0;
    case APM2_REFUSED:
        return hear_refusal(matter, seat);
    case APM2_OUTCOME:
        if (reply->height == 0) /* it expired: nothing has happened */
            return hear_refusal(matter, seat);
        if (seat == 0)
            put_off_newer(panel, matter);
        opinion = opinion_of_outcome(reply);
        return hear(panel, matter, seat, &opinion);
    case APM2_ANSWER:
        if (matter->n_owed[seat] == 0) /* parsing them all would keep us from the other seats */
            return false;
        matter->n_owed[seat]--;
        if (matter->is_for_first)
            return true;
        if (strcmp(reply->error, "OK") != 0)
            return hear_refusal(matter, seat);
        opinion = opinion_of_answer(reply);
        return hear(panel, matter, seat, &opinion);
    }
    return false;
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
    client_follow(panel->seats[0].client);
}

bool panel_is_first_silent(const struct apm2_panel *panel)
{
    return panel->is_first_silent;
}

/* ---- waiting ---- */

uint32_t panel_sockets(const struct apm2_panel *panel, void **ret_sockets)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < panel->n; i++)
        if (panel->seats[i].client != NULL)
            ret_sockets[n++] = apm2_client_socket(panel->seats[i].client);
    return n;
}

bool panel_is_due(const struct apm2_panel *panel)
{
    for (const struct matter *matter = panel->matters; matter != NULL; matter = matter->next)
        for (uint32_t i = 0; i < panel->n; i++)
            if (matter->ask_ms[i] != CLOCK_NEVER)
                return true;
    return false;
}

void apm2_panel_wait(struct apm2_panel *panel, int timeout_ms)
{
    struct apm2_client *clients[VALIDATORS_MAX];
    uint32_t n = 0;

    for (uint32_t i = 0; i < panel->n; i++)
        if (panel->seats[i].client != NULL)
            clients[n++] = panel->seats[i].client;
    apm2_client_wait(clients, n,
                     timeout_ms > DUE_POLL_MS && panel_is_due(panel) ? DUE_POLL_MS : timeout_ms);
}
