import type { shell as english } from "../english/shell.ts";

export const shell: typeof english = {
  // App shell
  views: { label: "视图", keys: "键", changes: "变更", leases: "租约与锁", access: "用户", cluster: "集群" },
  themes: { auto: "跟随系统", light: "浅色", dark: "深色" },
  colours: "配色",
  connectionLost: "连接已断开。页面会自动恢复，您输入的内容会保留。",
  clusterUnavailable: "集群没有应答，或没有领导者。所显示的内容可能已过时。",
  outOfDate: (time) => `已过时：这是 ${time} 的状态。`,
  errorNoResponse: "集群没有应答。页面会继续尝试。",
  errorLoginRequired: "此操作需要登录。",
  loading: "正在加载…",
  refresh: "刷新",
  tryAgain: "重试",
  close: "关闭",
  cancel: "取消",
  stop: "停止",
  undo: "撤销",
  undone: "已撤销更改。",
  undoFailed: "无法撤销。该键的历史中仍有旧值。",
  undoTooLate: "未撤销：该键之后又被他人更改。",
  copyText: "复制到剪贴板",
  sameCommand: "等效的终端命令",
  noCommand: "etcdctl 无法接受这些名称或键。",
  errorUnreachable: "没有收到应答。重试前请先确认更改是否已生效；您输入的内容会保留。",
  errorDenied: "您的账户没有此权限。“用户”视图会说明您的权限。",
  errorVisitor: "控制台需要重新验证其自身的密码。请先复制您输入的内容，再重新加载页面。",
  errorRejected: (reason) => `服务器拒绝：${reason}`,

  // Login
  logIn: "登录",
  logOut: "退出登录",
  logOutDiscards: (_count, shown) => `退出登录将丢弃您对 ${shown} 个键的未保存编辑。`,
  discardAndLogOut: "丢弃并退出登录",
  logInHint: "此集群启用了用户认证。请使用 etcdctl 所用的用户名和密码登录。",
  userName: "用户名",
  password: "密码",
};
