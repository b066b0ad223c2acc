# The labels of our own runners, which actionlint cannot know.
self-hosted-runner:
  labels: [gpu]
