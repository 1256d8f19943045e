/*
 * zmq_probe - tries whether a context refuses a message of two parts, as zmq_hooks should make it.
 *
 * Two sockets of the context make a CURVE connection, and one sends a plain message and then the
 * forbidden one. They use an abstract Unix socket, which needs neither a network nor a directory.
 */
#ifndef APM2_ZMQ_PROBE_H
#define APM2_ZMQ_PROBE_H

enum zmq_probe_result {
    ZMQ_PROBE_REFUSED,   /* the plain message arrived, and the other one ended the connection */
    ZMQ_PROBE_ACCEPTED,  /* both arrived */
    ZMQ_PROBE_BROKEN,    /* not even the plain one did */
    ZMQ_PROBE_NO_SOCKET, /* the system allows no Unix socket */
    ZMQ_PROBE_NO_DESCRIPTORS, /* nothing was tried */
};

enum zmq_probe_result zmq_probe(void *context);

#endif
