"""Writes a video again with gaps in its timestamps, as a camera leaves them. Arguments: FROM TO"""

import sys

import av

with av.open(sys.argv[1]) as source, av.open(sys.argv[2], "w") as target:
    stream = target.add_stream("libx264", rate=30, options={"g": "25", "bf": "2"})
    stream.width, stream.height = source.streams.video[0].width, source.streams.video[0].height
    for index, picture in enumerate(source.decode(video=0)):
        frame = av.VideoFrame.from_ndarray(picture.to_ndarray(format="rgb24"))
        frame.pts = index + 5 * min(index // 5, 4)
        target.mux(stream.encode(frame))
    target.mux(stream.encode())
