/** The commits of all releases, oldest first. Add each new release at the end. */
export const RELEASES = [
  '8b31de84c469612c2d7bae63ada6e74e6402716d',
  '4ab355c8803fa6d205d98a86f464510b2f40736c',
  '38f581743dbb9ed1f50704f6666277000fb0aa67',
  '527a71db3dcfca95d7f6932b00aa43c740d6d1ca',
  '655565af5b3d429b3d3da2392d10b4b83524e3b6',
  'd93dd647d713e82a45e819a422b4decedc57f39e',
  '50290cc0cf8d43c9f60799ccb6529fb838de9174',
  'ca6ff8d6a530e506c0d3cea56d52b93d9f280daf',
  'abdae310275eacf5070dc76e189a24c744776db1',
  'd9689c5d71e6d433ba0f6bde5e1e5453c141ade8',
] as const;
