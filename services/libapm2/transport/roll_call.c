/* Finds out which of the validators answer, for `apm2 consensus find`. */
#include "common/pure/cert/cert.h"
#include "services/libapm2/transport/panel.h"

constexpr int TURN_MS = 10;

static void count(const struct seats *seats, struct apm2_roll *ret_roll)
{
    const uint64_t validators = seats_all(seats) & ~seats_where(seats, link_has_departed);

    *ret_roll =
        (struct apm2_roll){.is_superseded = !succession_is_complete(seats->cluster->newest)};
    for (uint32_t i = 0; i < seats->n; i++) {
        const struct link *link = seats->seated[i];
        if (!seats_have(validators, i))
            continue;
        ret_roll->n_answering +=
            link_is_up(link) && client_inquiry(link->client)->hearing == HEARD_ALL;
        ret_roll->n_with_other_keys += !link_is_up(link) && link->scout.finding == SCOUT_OTHER_KEYS;
    }
    ret_roll->has_quorum = !ret_roll->is_superseded && seats->epoch == seats->cluster->epoch &&
                           ret_roll->n_answering >= quorum_size(seats_count(validators));
}

static void turn(struct apm2_panel *panel)
{
    struct seats *seats = &panel->seats;
    struct apm2_reply unasked;

    if (seats->epoch != seats->cluster->epoch)
        panel_turn_to(panel, seats_first(~seats->cluster->departed));
    for (uint32_t i = 0; i < seats->n; i++)
        if (link_open(seats->seated[i], false, nullptr) && link_is_up(seats->seated[i]))
            client_follow(seats->seated[i]->client);
    apm2_panel_wait(panel, TURN_MS);
    (void)panel_next(panel, &unasked);
    seats_maintain(seats);
}

bool apm2_roll_call(const char *genesis_path, struct succession *validators, uint64_t wait_ms,
                    struct apm2_roll *ret_roll, struct apm2_error_detail *ret_detail)
{
    const uint64_t until_ms = after_ms(io_now_ms(), wait_ms);
    struct apm2_cluster *cluster = nullptr;
    struct apm2_panel *panel = nullptr;

    if (!apm2_cluster_open(genesis_path, &cluster, ret_detail))
        return false;
    cluster_begin(cluster, &validators->members);
    cluster->writes_file = false;
    cluster->queue = CLIENT_QUEUE_FEW;
    const bool is_open = apm2_panel_new(cluster, 0, false, &panel, ret_detail);
    if (is_open) {
        do {
            turn(panel);
            count(&panel->seats, ret_roll);
        } while (!ret_roll->has_quorum && io_now_ms() < until_ms);
        seats_describe(&panel->seats, ret_roll->observed, sizeof(ret_roll->observed));
    }
    if (is_open && !ret_roll->is_superseded)
        *validators = *cluster->newest;
    apm2_panel_close(&panel);
    apm2_cluster_close(&cluster);
    return is_open;
}
