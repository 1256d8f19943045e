/*
 * renewal - takes up a renewed certificate without a signal.
 *
 * It polls the two files, because certbot and Kubernetes replace a link somewhere on their paths,
 * which inotify on the files would miss.
 */
#ifndef APM2_GATEWAY_RENEWAL_H
#define APM2_GATEWAY_RENEWAL_H

#include "services/gateway/server/pending.h"
#include "common/platform/os/explain.h"

struct server;

/* Differs after any change to the certificate's file or the key's, their modes included. */
struct renewal_stamp {
    struct {
        uint64_t inode, size, changed_ns;
    } files[2];
};

struct renewal {
    struct timer timer;
    struct renewal_stamp seen;  /* at the last poll */
    struct renewal_stamp tried; /* when the files were last read */
};

/* Replaces server->tls with the files that the settings name, and watches them from then on.
 * CONFIG: the old certificate stays. */
WARN_UNUSED enum apm_err renewal_load(struct server *server, struct error_detail *ret_detail);

#endif
