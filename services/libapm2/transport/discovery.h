/*
 * discovery - a short-lived connection that asks an untrusted node to prove who the validators are.
 *
 * Anybody may answer at the address. So a discovery never signs in, accepts only what the cluster
 * handle can verify, and ends after a bounded time. Nothing here blocks. Its states are:
 *
 *   idle       `greeting` and `client` are nullptr.
 *   greeting   It fetches the greeting, in which a node names its cluster, key and client port.
 *   asking     It has a client for the node, and waits for the answer to the validator poll.
 *
 * For example, n2 has a new key after a recovery, so its link fails in the handshake. The search
 * calls discovery_greet, learns the new key, connects with it, and gets the proof of the new
 * epoch.
 */
#ifndef APM2_DISCOVERY_H
#define APM2_DISCOVERY_H

#include "services/libapm2/transport/client.h"

/* While a discovery is running, call discovery_turn this often, because nothing wakes the thread
 * when the discovery can advance. */
#define DISCOVERY_POLL_MS 20u

/* How the last greeting differed from the card. A greeting is not verified, so the finding is only
 * reported to the user. */
enum discovery_finding {
    DISCOVERY_NOTHING, /* no greeting came, or it named the expected cluster and key */
    DISCOVERY_OTHER_CLUSTER,
    DISCOVERY_OTHER_KEYS, /* a node of this cluster, whose transport key is not the card's */
};

/* A zeroed discovery is idle. */
struct discovery {
    struct card target; /* the greeted card, with the key and port that the greeting named */
    struct io_greeting *greeting; /* nullptr: none is being fetched */
    struct apm2_client *client;   /* nullptr: no node is being asked */
    uint64_t asked_ms, ended_ms;  /* when it last began asking, and when it last ended */
    bool was_answered;            /* the node that it asked last has replied */
    enum discovery_finding finding;
};

/* Fetches the greeting at the card's address. If it names the same cluster but another key or port
 * than the card, the discovery goes on to ask that node. */
void discovery_greet(struct discovery *discovery, const struct card *card);
/* Asks the node that the card describes. */
void discovery_ask(struct discovery *discovery, struct apm2_cluster *cluster,
                   const struct card *card);
bool discovery_is_running(const struct discovery *discovery);
/* Advances the discovery to its next state, if it can. It does nothing while the discovery is
 * idle. */
void discovery_turn(struct discovery *discovery, struct apm2_cluster *cluster);
/* Ends the discovery, and forgets its finding. */
void discovery_release(struct discovery *discovery, const struct apm2_cluster *cluster);

#endif
