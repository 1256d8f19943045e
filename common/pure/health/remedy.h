/*
 * remedy - what to type about a node's processes, by how the node is run.
 *
 * Pure. The only place that says `systemctl`, `journalctl` or `apm2 dev` to somebody in trouble.
 * Every line can be pasted as a whole: what is meant for people only stands behind a '#'.
 */
#ifndef APM2_REMEDY_H
#define APM2_REMEDY_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"

enum host_kind {
    HOST_SYSTEMD,     /* installed: apm2d.service */
    HOST_DEVELOPMENT, /* a node of `apm2 dev up` */
    HOST_CONTAINER,   /* unknown: whoever started the processes looks after them */
    HOST_COMPOSE,
    HOST_NAMED_POD,    /* in Kubernetes, where each node is named like its pod */
    HOST_LABELLED_POD, /* in Kubernetes, where the label apm2-node has its name */
};

enum remedy {
    REMEDY_LOOK, /* do its processes run? */
    REMEDY_START,
    REMEDY_RESTART,
    REMEDY_STOP,
    REMEDY_LOG,
    REMEDY_LOG_REFUSED, /* the lines about proposals that were refused */
    REMEDY_LOG_LATE,    /* the lines about leaders that were too slow */
    REMEDY_DATABASE,    /* does its PostgreSQL run? */
    REMEDY_DESCRIPTORS, /* too few open files are allowed */
    REMEDY_CLOCK,       /* nothing keeps the host's clock */
    REMEDY_SLOW_DISK,   /* what keeps the disk busy? */
    REMEDY_COPY_BACKUP, /* runs backup_command with its credentials, and shows why it fails */
    REMEDY_END,
};

#define COMMAND_BYTES 160u

struct command_text {
    char text[COMMAND_BYTES];
};

struct command_text remedy_for(enum host_kind host, enum remedy remedy, const char *node);

/* The log of one of its services, as in "consensus". */
struct command_text remedy_log_of(enum host_kind host, const char *service, const char *node);

/* A command of apm2, asked of this node and no other. _here: by somebody who is on its host, if it
 * has one of its own. `own_words` are its arguments, which are inserted without quotes. */
struct command_text remedy_ask(enum host_kind host, const char *own_words, const char *node);
struct command_text remedy_ask_here(enum host_kind host, const char *own_words, const char *node);

#endif
