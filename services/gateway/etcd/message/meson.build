etcd_generated = custom_target('etcd_messages', input: 'etcd.proto',
  output: ['etcd.pb-c.c', 'etcd.pb-c.h'],
  command: [find_program('protoc-c'), '--proto_path=@CURRENT_SOURCE_DIR@', '--c_out=@OUTDIR@',
    '@INPUT@'])
etcd_messages = static_library('etcd_messages', etcd_generated, c_args: ['-w'],
  dependencies: protobuf_c)
etcd_messages_dep = declare_dependency(link_with: etcd_messages, sources: etcd_generated[1],
  dependencies: protobuf_c)
