"""Writes OCI image archives (`ctr images import`, `skopeo copy oci-archive:`, `docker load` read them) with nothing but
Python. The same files give the same bytes: owners and times are zero, names are sorted.

A layer is a Tree: what stands where in the image, whether it comes from a file of this machine or from a string."""

import gzip
import hashlib
import io
import json
import os
import platform
import stat
import tarfile

NATIVE = "arm64" if platform.machine() == "aarch64" else "amd64"


class Tree:
    """Files, folders and links of one layer by their path in the image, without the leading slash."""

    def __init__(self):
        self.entries = {}

    def file(self, path, source):
        """A copy of a file of this machine; who may execute it may do so in the image."""
        mode = 0o755 if os.stat(source).st_mode & stat.S_IXUSR else 0o644
        with open(source, "rb") as file:
            self.entries[path] = (tarfile.REGTYPE, mode, file.read(), "")

    def text(self, path, content, mode=0o644):
        self.entries[path] = (tarfile.REGTYPE, mode, content.encode() if isinstance(content, str) else content, "")

    def link(self, path, target):
        self.entries[path] = (tarfile.SYMTYPE, 0o777, b"", target)

    def hard_link(self, path, target):
        """A second name of a file, which must come before it in the order of names."""
        self.entries[path] = (tarfile.LNKTYPE, 0o755, b"", target)

    def folder(self, path, mode=0o755, owner=0):
        self.entries[path] = (tarfile.DIRTYPE, mode, b"", str(owner))

    def tar(self):
        """The layer's bytes, uncompressed."""
        out = io.BytesIO()
        entries = dict(self.entries)
        for path in self.entries:
            while path := os.path.dirname(path):
                entries.setdefault(path, (tarfile.DIRTYPE, 0o755, b"", "0"))
        with tarfile.open(fileobj=out, mode="w", format=tarfile.USTAR_FORMAT) as archive:
            for path, (kind, mode, content, extra) in sorted(entries.items()):
                entry = tarfile.TarInfo(path)
                entry.type, entry.mode, entry.size = kind, mode, len(content)
                if kind in (tarfile.SYMTYPE, tarfile.LNKTYPE):
                    entry.linkname = extra
                elif kind == tarfile.DIRTYPE:
                    entry.uid = entry.gid = int(extra)
                archive.addfile(entry, io.BytesIO(content))
        return out.getvalue()


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def write_archive(path, name, trees, config, compression=6):
    """One image of these layers for this machine, the lowest first. `config` is what OCI calls config: User,
    Entrypoint, Labels ... Returns (digest of the image, bytes of all layers unpacked)."""
    return write_images(path, name, {NATIVE: trees}, config, compression)


def write_images(path, name, images, config, compression=6):
    """Writes an image for each architecture in `images`, which maps it to its layers. Several images get an index, from
    which a runtime picks its own. Returns the digest of the name, and the unpacked bytes of the largest image."""
    blobs, unpacked, manifests, for_docker = {}, 0, [], []
    encode = lambda value: json.dumps(value, sort_keys=True).encode()  # noqa: E731

    def blob(media_type, data):
        blobs[digest(data)] = data
        return {"mediaType": media_type, "digest": digest(data), "size": len(data)}

    def document(kind, **fields):
        media_type = f"application/vnd.oci.image.{kind}.v1+json"
        return blob(media_type, encode({"schemaVersion": 2, "mediaType": media_type, **fields}))

    for architecture, trees in sorted(images.items()):
        tars = [tree.tar() for tree in trees]
        unpacked = max(unpacked, sum(map(len, tars)))
        layers = [blob("application/vnd.oci.image.layer.v1.tar+gzip", gzip.compress(data, compression, mtime=0))
                  for data in tars]
        system = {"architecture": architecture, "os": "linux"}
        described = blob("application/vnd.oci.image.config.v1+json", encode({
            **system, "created": "1970-01-01T00:00:00Z", "config": config,
            "rootfs": {"type": "layers", "diff_ids": [digest(data) for data in tars]}}))
        manifests.append({**document("manifest", config=described, layers=layers), "platform": system})
        # `docker load` goes by this one, which has room for one architecture.
        if architecture == NATIVE or not for_docker:
            config_path, *layer_paths = ["blobs/" + each["digest"].replace(":", "/") for each in (described, *layers)]
            for_docker = [{"Config": config_path, "RepoTags": [name], "Layers": layer_paths}]
    manifest = document("index", manifests=manifests) if len(manifests) > 1 else manifests[0]
    index = {"schemaVersion": 2, "manifests": [{**manifest, "annotations": {
        "io.containerd.image.name": name, "org.opencontainers.image.ref.name": name.rsplit(":", 1)[1]}}]}
    with tarfile.open(path + ".new", "w", format=tarfile.USTAR_FORMAT) as archive:
        for member, data in [("oci-layout", b'{"imageLayoutVersion":"1.0.0"}'), ("index.json", encode(index)),
                             ("manifest.json", encode(for_docker)),
                             *(("blobs/" + key.replace(":", "/"), data) for key, data in sorted(blobs.items()))]:
            entry = tarfile.TarInfo(member)
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))
    os.rename(path + ".new", path)
    return manifest["digest"], unpacked
