# `npm run dist`: the desktop app. The agent for the nodes travels beside it, as uploaded. installers.ts adds what depends on
# the machine that builds.
appId: net.ringmaster.desktop
productName: Ringmaster
copyright: The Ringmaster authors
extraMetadata:
  # Linux desktops find the icon of a window by this name.
  desktopName: ringmaster.desktop
# The app does not update itself, and the workflow uploads the files.
publish: null
protocols:
  - name: Ringmaster
    schemes:
      - ringmaster
directories:
  output: dist/packages
files:
  - package.json
  - dist/electron/**/*
  - dist/demo/**/*
  - dist/code-cache/**/*
  - dist/renderer/**/*
  # Everything the app needs is bundled into dist/electron.
  - '!node_modules/**/*'
extraResources:
  - from: dist/agent
    to: agent
    filter:
      - manifest.json
      - '*.tar.gz'
  # Not the copy beside the page: electron-builder leaves the source of an extra resource out of the app, and About reads that.
  - from: dist/THIRD-PARTY-NOTICES.txt
    to: THIRD-PARTY-NOTICES.txt
asar: true
npmRebuild: false
nodeGypRebuild: false
electronFuses:
  runAsNode: false
  enableNodeOptionsEnvironmentVariable: false
  enableNodeCliInspectArguments: false
  onlyLoadAppFromAsar: true
# The default toolset makes an AppImage that needs FUSE 2, which Ubuntu no longer installs, and always starts it with --no-sandbox
# (AppImageTarget.js of electron-builder). This one has a static runtime.
toolsets:
  appimage: 1.0.3
linux:
  category: System
  syncDesktopName: true
  target:
    - dir
    - AppImage
  synopsis: Form a group of Linux servers into a cluster, see it, and change it
mac:
  category: public.app-category.developer-tools
  target:
    - dmg
  # electron-builder's own entitlements allow V8's compiler, and libraries that are signed ad hoc.
  hardenedRuntime: true
  extendInfo:
    NSLocalNetworkUsageDescription: Ringmaster reaches your servers by SSH.
dmg:
  artifactName: ${productName}-${version}-${arch}.${ext}
  writeUpdateInfo: false
nsis:
  artifactName: ${productName}-Setup-${version}-${arch}.${ext}
  differentialPackage: false
win:
  target:
    - nsis
