import{Bt as e,Gt as t,Ht as n,M as r,P as i,T as a,U as o,Ut as s,W as c,Y as l,Z as u,_n as d,bn as f,ct as p,in as m,nn as h,on as g,qt as _,sn as v,vn as y,y as b,yn as x}from"./index-DShDsiDP.js";import{c as S}from"./subscriptions-DJJ0NLan.js";var C=()=>({url:u.href.replace(/\/$/,``),database:p.database}),w=e=>/^[\w@%+=:,./-]+$/.test(e)?e:`'${e.replaceAll(`'`,`'\\''`)}'`,T=e=>JSON.stringify(e).replaceAll(`﻿`,`\\ufeff`),E=({url:e})=>e.startsWith(`https:`),D=e=>`rookery subscribe ${w(`${e.url}/${encodeURIComponent(e.database)}`)}${E(e)?` --cert client.pem --ca ca.pem`:``}`,O=(e,t)=>`${D(e)} ${w(t)}`,k=(e,t)=>[{key:`rookery`,title:`rookery`,text:`${D(e)} \\
  --name ${w(t)}`},{key:`curl`,title:`curl`,text:function(e,t){let n=`${e.url}/databases/${encodeURIComponent(e.database)}/subscriptions/stream?name=${encodeURIComponent(t)}`;return`curl -sSNL -X POST ${E(e)?`--cert client.pem --cacert ca.pem `:``}\\
  ${w(n)}`}(e,t)},{key:`node`,title:`Node.js`,text:function(e,t){let[n,r]=E(e)?[`import { readFileSync } from "node:fs";
`,`, {
  type: "pem",
  certificate: readFileSync("client.pem", "utf8"),
  ca: readFileSync("ca.pem", "utf8"),
}`]:[``,``];return`${n}import { DocumentStore } from "ravendb";

const store = new DocumentStore(${T(e.url)}, ${T(e.database)}${r});
store.initialize();
const worker = store.subscriptions.getSubscriptionWorker({
  subscriptionName: ${T(t)},
});
worker.on("error", console.error);
worker.on("batch", (batch, acknowledge) => {
  for (const item of batch.items) console.log(item.id);
  acknowledge();
});`}(e,t)},{key:`go`,title:`Go`,text:function(e,t){let n=E(e)?`
	TLS:      tlsConfig, // with your client certificate and the cluster's authority`:``;return`// import "github.com/rookerydb/rookery/client"
store, err := client.Open(ctx, client.Config{
	URLs:     []string{${T(e.url)}},
	Database: ${T(e.database)},${n}
})
if err != nil {
	return err
}
defer store.Close(ctx)
return client.Consume(ctx, store, ${T(t)}, client.WorkerOptions{},
	func(ctx context.Context, b *client.Batch[map[string]any]) error {
		for _, item := range b.Items {
			fmt.Println(item.ID)
		}
		return nil // acknowledges the batch
	})`}(e,t)}],A=e=>e.Disabled?`Enable`:`Disable`;async function j(e){let t=A(e).toLowerCase();try{await l(S(`update`),{body:{Id:e.SubscriptionId,Disabled:!e.Disabled}}),b(`${e.SubscriptionName} ${t}d.`)}catch(n){a(n,`Couldn't ${t} ${e.SubscriptionName}`)}}var M=1e3;async function N(e,t,n){let r=async n=>(await l(S(`dead-letters/${t}`),{query:{name:e},body:n})).Count;if(n===`Dead`)return r({All:!0});let i=n===`Retrying`?await P(e):n,a=0;for(let e=0;e<i.length;e+=M)a+=await r({Ids:i.slice(e,e+M)});return a}async function P(e){let t=new Set;for(let n=0,r=1/0;n<r;){let i=await c(S(`dead-letters`),{query:{name:e,state:`Retrying`,start:n,pageSize:M}});for(let{Id:e}of i.Results)t.add(e);n+=i.Results.length,r=i.Results.length?Math.min(r,i.TotalResults):0}return[...t]}var F=t(`<p class="svelte-gyvrb0"><b> </b> <!> Your documents don't change.</p>`);function I(t,a){y(a,!0),i(t,{title:`Delete subscription?`,act:`Delete subscription`,yes:async function(){let e=a.subscription.SubscriptionName;await o(S(),{query:{taskName:e}}),b(`${e} deleted.`),await a.deleted()},get close(){return a.close},children:(t,i)=>{var o=F(),c=m(o),l=g(c,!0),u=v(c),d=v(u),p=e=>{var t=_();h(e=>n(t,`This disconnects ${e??``}.`),[()=>r(a.subscription.Workers.length,`worker`)]),s(e,t)};e(d,e=>{a.subscription.Workers.length&&e(p)}),x(),f(o),h(e=>{n(l,a.subscription.SubscriptionName),n(u,` is deleted with its position${e??``}. `)},[()=>a.subscription.DeadLetters?` and ${r(a.subscription.DeadLetters,`dead letter`)}`:``]),s(t,o)},$$slots:{default:!0}}),d()}var L=15;function R(e,t,n,r){let i=e.at(-1);if(i&&n<=i.at)return e;let a={at:n,owner:t.Owner,delivered:t.Delivered,documents:t.Lag?.Documents??null,seconds:t.Lag?.Seconds??null,rate:null},o=e.filter(e=>e===i||n-e.at<=r);if(i&&n-i.at>L)return[...o,{...i,at:i.at+1,documents:null,seconds:null,rate:null},a];let s=a;for(let e=o.length-1;e>=0&&n-s.at<5;e--){let t=o[e];if(t.owner!==a.owner||t.delivered>s.delivered||s.at-t.at>L/2)break;a.rate=(a.delivered-t.delivered)/(n-t.at),s=t}return[...o,a]}export{j as a,O as c,A as i,I as n,C as o,N as r,k as s,R as t};