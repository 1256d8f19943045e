/*
 * run - the cluster that a seed has drawn, and the phase that its run is in.
 */
#ifndef APM2_WHOLE_RUN_H
#define APM2_WHOLE_RUN_H

#include <jansson.h>

#include "common/platform/keys/genesis.h"
#include "common/platform/os/buf.h"
#include "tests/whole/script/script.h"

#define SITES_MAX 8u
#define USERS_MAX 4u
#define T0_KEYS 3u
constexpr uint32_t T0_THRESHOLD = 2;
constexpr uint32_t LIES_MAX = 12;
#define GENESIS_PATH "/genesis.json"
#define KEY_PATH "/actor.pem"

/* What settings keep, apart from a size. */
struct kept_history {
    uint64_t age_ms, n_blocks;
    bool has_archive;
};

/* A host with a node. */
struct site {
    struct host *host;
    struct card card;
    struct process *process;      /* the newest */
    struct process *anti_entropy; /* likewise; nullptr: it does not run here */
    uint64_t down_until_us;
    uint64_t stored_at_start; /* the newest block in its database when that process began */
    uint64_t taken_height;    /* of the last state that it has taken from its peers */
    bool is_faulty;           /* one of at most f: it may lie, or have a wrong clock */
    bool is_observing;        /* its newest process has said that it does not sign */
    bool has_lied, has_stepped_clock, is_removed, is_dead;
    struct lies {
        uint64_t to_peers_until_us[LIES_MAX], about_reports_until_us[LIES_MAX];
    } lies;
    bool needs_room; /* its settings keep as little as they can */
    struct kept_history kept;
    struct kept_history least_kept; /* of all settings that it has had */
};

/* A host with a client program, whose key has all rights. */
struct user {
    struct host *host;
    struct key key;
};

enum run_phase {
    PHASE_TROUBLE,
    PHASE_HEALING, /* the faults have ended */
    PHASE_CALM,    /* all nodes have caught up, so each workload has to succeed */
};

/* The settings that all nodes of a run with observations share. */
struct observation_settings {
    uint32_t anchor_interval_s, horizon_s;
    uint32_t quota; /* 0: the default */
    bool drops_history;
    const char *space;   /* in which the tenants report */
    bool has_hand_overs; /* of that namespace to T0, and back */
    bool is_joint;       /* after the last of them */
};

extern struct run {
    int (*node_main)(int argc, char **argv);
    FILE *recording;
    const char *only, *with; /* see run_draws */
    struct script *script;

    enum run_phase phase;
    uint64_t trouble_until_us, idle_until_us;
    uint64_t maintenance_us; /* the last part of the trouble, in which no fault begins or ends */
    uint32_t n_sites, n_users;
    struct site sites[SITES_MAX];
    struct user users[USERS_MAX], admin;
    struct sign_pair t0[T0_KEYS]; /* in force */
    struct genesis *genesis;
    char *genesis_text;
    uint64_t rules;          /* in force */
    bool has_rival_gateways; /* members of the joint namespace share etcd's locks */
    bool has_shared_lock;    /* the library and etcd's clients contend for one lock */
    uint32_t joint_space;    /* the number of the joint namespace; 0: there is none */
    uint32_t state_interval;
    uint64_t far_us; /* the further one-way delay of the first user */
    bool prunes, has_small_limits, has_liars, has_lab;
    bool lists_past_approvals, removes_during_join, has_two_witnesses;
    bool has_lasting_faults;  /* the faulty validators lie for ever, or else die for good */
    bool keeps_quorum;        /* those are the only faults of nodes and of the network */
    bool awaits_many_watches; /* on the stream of one client of a gateway */
    bool raises_revisions;    /* which only the checks of etcd's API can follow */
    uint64_t pauses_calls_until_us;
    bool has_observations, has_gateways, has_anti_entropy, has_recoveries;
    struct observation_settings observing;
} run;

/* A run with further services has fewer other clients and shorter faults, to keep it cheap. */
static inline bool run_has_more_services(void)
{
    return run.has_observations || run.has_gateways;
}

static inline struct t0_set run_t0(void)
{
    struct t0_set t0 = {.n = T0_KEYS, .threshold = T0_THRESHOLD};

    for (uint32_t i = 0; i < T0_KEYS; i++)
        t0.keys[i] = run.t0[i].public_key;
    return t0;
}

/* ---- run.c ---- */

void *run_main(void *unused);
/* Whether this run has the feature. Unless its script is given, run_draws decides. */
bool run_has(const char *feature, uint32_t rarity);
/* Whether a seed draws this feature, fault or change, as one in `rarity` does. With --only, it
 * draws those that are named. It always draws the one of --with. */
bool run_draws(const char *name, uint32_t rarity);
/* Whether --only lets a seed draw this workload or lie. */
bool run_allows(const char *name);
/* When a fault ends that begins now. */
uint64_t run_fault_end_us(const struct line *line);
/* Ends a run whose script asks for something that would prove nothing about the product. */
void run_require(bool is_met, const struct line *line, const char *need);

/* ---- founding.c ---- */

/* Draws the hosts, their network and genesis. */
void found_cluster(void);

/* ---- site.c ---- */

/* With keys and settings, but not running. */
struct site *site_new(void);
/* From now on its node is started again whenever it has ended. */
void site_start(struct site *site);
/* Runs a service in this process, and demands that it does not exit with an error. */
void run_to_its_end(struct process *process, void *(*main_function)(void *), void *argument);
/* Commands post their proposals through it, so a run without observations needs it for them. */
void sites_start_anti_entropy(void);
/* To both its services. */
void site_signal(const struct site *site, int number);
/* Its host loses the power, too. */
void site_lose_safety_file(const struct site *site);
uint32_t sites_count_validators(void);
void site_draw_settings(struct site *site);
/* nullptr: this host has no node. */
struct site *site_of(const struct host *host);
struct site *site_draw(void);
struct site *site_draw_faulty(void);
struct phrase site_key_path(const struct site *site);
/* From now on the running job uses that host's disk; with nullptr, its own again. */
void visit(struct host *host);
/* On the node's local socket. Returns the answer, or nullptr for a refusal and for silence. */
json_t *site_ask(const struct site *site, const char *verb, const char *args);
bool site_tell(const struct site *site, const char *verb, const char *args);
/* The same for the socket of its anti-entropy. */
json_t *site_ask_anti_entropy(const struct site *site, const char *verb, const char *args);
/* Returns whether that service has answered the frame with a message of this id. */
bool site_send_anti_entropy(const struct site *site, struct span frame, enum wire_id reply);

struct phrase hex_of(const void *bytes, size_t size);

/* `words` has blanks between them. */
static inline bool is_among(const char *word, const char *words)
{
    return strstr(phrase(" %s ", words).text, phrase(" %s ", word).text) != nullptr;
}

static inline uint64_t number_at(const json_t *object, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(object, name));
}

static inline const char *text_at(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text != nullptr ? text : "";
}

#endif
