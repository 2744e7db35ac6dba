// json-server calls this once for its data.
const rows = (length, row) => Array.from({ length }, (_, id) => ({ id, ...row(id) }));

module.exports = () => ({
  posts: rows(500, (id) => ({ title: `Post ${id}`, views: (id * 7919) % 1000 })),
  comments: rows(8000, (id) => ({
    postId: id % 500,
    author: { name: `Reader ${id}`, email: `reader-${id}@example.com` },
    lines: rows(6, (line) => ({ text: `This is line ${line} of comment ${id}.` })),
  })),
});
